using System.Net;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Reads events from one WebSocket connection to <c>/ws/executions/{id}</c> until it closes. <see cref="End"/> then gives the reason.
/// </summary>
internal sealed class EventSocket(ApiTarget target, long sessionId, long lastEvent) : IDisposable
{
    // An event has at most 32 KiB of output, or six times that if every byte must be escaped.
    private const int MaxMessageBytes = 4 << 20;
    private static readonly TimeSpan Alive = TimeSpan.FromSeconds(15);
    private readonly ClientWebSocket _socket = new();

    /// <summary>The WebSocket close code, the HTTP status if the upgrade was rejected, or 0 if the connection broke.</summary>
    internal int End { get; private set; }

    /// <summary>The server's close description, or the error message if the connection failed.</summary>
    internal string EndText { get; private set; } = "";

    internal async IAsyncEnumerable<JsonElement> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!await ConnectAsync(cancellationToken)) yield break;
        var buffer = new byte[64 << 10];
        using var message = new MemoryStream();
        while (await ReceiveAsync(buffer, cancellationToken) is { } part)
        {
            await message.WriteAsync(buffer.AsMemory(0, part.Count), cancellationToken);
            if (message.Length > MaxMessageBytes)
                throw new CliFailureException(
                    $"the server sent an event larger than {MaxMessageBytes} bytes. Check that the URL points to a Cavra server.");
            if (!part.EndOfMessage) continue;
            using var document = JsonDocument.Parse(message.GetBuffer().AsMemory(0, (int)message.Length));
            yield return document.RootElement.Clone();
            message.SetLength(0);
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task<bool> ConnectAsync(CancellationToken cancellationToken)
    {
        var address = new UriBuilder(
            new Uri(target.Api.AbsoluteUri.TrimEnd('/') + string.Create(CultureInfo.InvariantCulture, $"/ws/executions/{sessionId}"))
        );
        address.Scheme = address.Scheme == "https" ? "wss" : "ws";
        _socket.Options.SetRequestHeader("Authorization", "Bearer " + target.Token);
        _socket.Options.SetRequestHeader("last_event_id", lastEvent.ToString(CultureInfo.InvariantCulture));
        _socket.Options.KeepAliveInterval = Alive;
        _socket.Options.KeepAliveTimeout = Alive;
        _socket.Options.CollectHttpResponseDetails = true;
        try
        {
            await _socket.ConnectAsync(address.Uri, cancellationToken);
            return true;
        }
        catch (WebSocketException e)
        {
            End = _socket.HttpStatusCode == HttpStatusCode.SwitchingProtocols ? 0 : (int)_socket.HttpStatusCode;
            EndText = e.Message;
            return false;
        }
    }

    private async Task<ValueWebSocketReceiveResult?> ReceiveAsync(byte[] buffer, CancellationToken cancellationToken)
    {
        try
        {
            var part = await _socket.ReceiveAsync(buffer.AsMemory(), cancellationToken);
            if (part.MessageType != WebSocketMessageType.Close) return part;
            End = (int)(_socket.CloseStatus ?? WebSocketCloseStatus.Empty);
            EndText = _socket.CloseStatusDescription ?? "";
            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken);
            return null;
        }
        catch (WebSocketException e)
        {
            EndText = e.Message;
            return null;
        }
    }
}
