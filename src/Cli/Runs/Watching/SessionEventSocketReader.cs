using System.Net;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Reads events from one WebSocket connection to <c>/ws/executions/{id}</c> until it closes. <see cref="CloseCode"/> then gives the reason.
/// </summary>
internal sealed class SessionEventSocketReader(Uri server, string token, long sessionId, long lastEventId, string? caPem) : IDisposable
{
    // An event has at most 32 KiB of output, or six times that if every byte must be escaped.
    private const int MaxMessageBytes = 4 << 20;
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);
    private readonly ClientWebSocket _socket = new();

    /// <summary>The WebSocket close code, the HTTP status if the upgrade was rejected, or 0 if the connection broke.</summary>
    internal int CloseCode { get; private set; }

    /// <summary>The server's close description, or the error message if the connection failed.</summary>
    internal string CloseReason { get; private set; } = "";

    internal async IAsyncEnumerable<JsonElement> ReadEventsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!await TryConnectAsync(cancellationToken)) yield break;
        var buffer = new byte[64 << 10];
        using var message = new MemoryStream();
        while (await ReceiveFrameAsync(buffer, cancellationToken) is { } frame)
        {
            await message.WriteAsync(buffer.AsMemory(0, frame.Count), cancellationToken);
            if (message.Length > MaxMessageBytes)
                throw new CliFailureException(
                    $"the server sent an event larger than {MaxMessageBytes} bytes. Check that the URL points to a Cavra server.");
            if (!frame.EndOfMessage) continue;
            using var document = JsonDocument.Parse(message.GetBuffer().AsMemory(0, (int)message.Length));
            yield return document.RootElement.Clone();
            message.SetLength(0);
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task<bool> TryConnectAsync(CancellationToken cancellationToken)
    {
        var address = new UriBuilder(
            new Uri(server.AbsoluteUri.TrimEnd('/') + string.Create(CultureInfo.InvariantCulture, $"/ws/executions/{sessionId}"))
        );
        address.Scheme = address.Scheme == "https" ? "wss" : "ws";
        _socket.Options.SetRequestHeader("Authorization", "Bearer " + token);
        _socket.Options.SetRequestHeader("last_event_id", lastEventId.ToString(CultureInfo.InvariantCulture));
        _socket.Options.KeepAliveInterval = KeepAliveInterval;
        _socket.Options.KeepAliveTimeout = KeepAliveInterval;
        _socket.Options.RemoteCertificateValidationCallback =
            CertificateChainValidator.CreateAdditionalOptions(caPem).RemoteCertificateValidationCallback;
        _socket.Options.CollectHttpResponseDetails = true;
        try
        {
            await _socket.ConnectAsync(address.Uri, cancellationToken);
            return true;
        }
        catch (WebSocketException e)
        {
            CloseCode = _socket.HttpStatusCode == HttpStatusCode.SwitchingProtocols ? 0 : (int)_socket.HttpStatusCode;
            CloseReason = e.Message;
            return false;
        }
    }

    private async Task<ValueWebSocketReceiveResult?> ReceiveFrameAsync(byte[] buffer, CancellationToken cancellationToken)
    {
        try
        {
            var frame = await _socket.ReceiveAsync(buffer.AsMemory(), cancellationToken);
            if (frame.MessageType != WebSocketMessageType.Close) return frame;
            CloseCode = (int)(_socket.CloseStatus ?? WebSocketCloseStatus.Empty);
            CloseReason = _socket.CloseStatusDescription ?? "";
            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken);
            return null;
        }
        catch (WebSocketException e)
        {
            CloseReason = e.Message;
            return null;
        }
    }
}
