using System.Net.WebSockets;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>A client for a session's event WebSocket.</summary>
internal sealed class EventSocketClient : IDisposable
{
    private readonly ClientWebSocket _socket;
    private byte[] _buffer = new byte[64 * 1024];

    private EventSocketClient(ClientWebSocket socket) => _socket = socket;

    public ClientWebSocket Socket => _socket;

    public int? CloseCode => (int?)_socket.CloseStatus;

    public static async Task<EventSocketClient> ConnectAsync(
        TestApiServer host,
        object session,
        string? token,
        long? lastEventId = null,
        Action<ClientWebSocketOptions>? configure = null,
        string query = ""
    )
    {
        var socket = new ClientWebSocket();
        if (token is not null) socket.Options.SetRequestHeader("Authorization", "Bearer " + token);
        if (lastEventId is not null) socket.Options.SetRequestHeader("last_event_id", lastEventId.ToString());
        configure?.Invoke(socket.Options);
        await socket
            .ConnectAsync(
                new UriBuilder(new Uri(host.Address, $"/ws/executions/{session}")) { Scheme = "ws", Query = query }.Uri,
                CancellationToken.None
            )
            .WaitAsync(TestApiServer.WaitTimeout);
        return new EventSocketClient(socket);
    }

    /// <summary>Returns the next event, or null if the server has closed the socket.</summary>
    public async Task<JsonElement?> ReadNextEventAsync()
    {
        using var timeout = new CancellationTokenSource(TestApiServer.WaitTimeout);
        var length = 0;
        while (true)
        {
            if (length == _buffer.Length) Array.Resize(ref _buffer, length * 2);
            var part = await _socket.ReceiveAsync(_buffer.AsMemory(length), timeout.Token);
            if (part.MessageType == WebSocketMessageType.Close) return null;
            length += part.Count;
            if (part.EndOfMessage) return JsonDocument.Parse(_buffer.AsMemory(0, length).ToArray()).RootElement;
        }
    }

    /// <summary>Reads events until the server closes the socket, and returns their IDs.</summary>
    public async Task<List<long>> ReadRemainingEventIdsAsync()
    {
        var ids = new List<long>();
        while (await ReadNextEventAsync() is { } item) ids.Add(item.GetProperty("event_id").GetInt64());
        return ids;
    }

    public void Dispose() => _socket.Dispose();
}
