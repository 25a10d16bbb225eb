using System.Buffers;
using System.Net.WebSockets;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>A worker channel over a WebSocket. Supports one sender and one receiver at a time.</summary>
internal sealed class WebSocketAgentLink(WebSocket socket, Action<string> badFrame) : IAgentLink
{
    /// <summary>The size limit for incoming messages. The largest message is an assignment, which contains a whole plan.</summary>
    internal const int LargestMessageBytes = 64 * 1024 * 1024;

    // The receive buffer shrinks back to this size between messages, because large plans are rare.
    private const int KeptBytes = 1024 * 1024;

    // A batch is sent once it reaches this size. A single frame may be larger.
    private const int BatchBytes = 256 * 1024;
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(2);
    private readonly ArrayBufferWriter<byte> _outgoing = new(64 * 1024);
    private readonly bool _batch = socket.SubProtocol == FrameCodec.BatchProtocol;
    private readonly ChannelPlans _plans = new();
    private byte[] _incoming = new byte[64 * 1024];

    /// <inheritdoc/>
    public async ValueTask Send(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        try
        {
            _outgoing.ResetWrittenCount();
            foreach (var frame in frames)
            {
                if (_outgoing.WrittenCount > 0 && (!_batch || _outgoing.WrittenCount >= BatchBytes))
                    await Flush(cancellationToken);
                if (_outgoing.WrittenCount > 0)
                    _outgoing.Write("\n"u8);
                FrameCodec.Write(_outgoing, frame);
            }

            await Flush(cancellationToken);
        }
        catch (Exception error) when (error is WebSocketException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            throw new AgentServerException("unreachable", $"the connection to the server was lost: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> Receive(CancellationToken cancellationToken)
    {
        try
        {
            while (await ReadMessage(cancellationToken) is { } length)
            {
                var frames = FrameCodec.Read(_incoming.AsSpan(0, length), _batch, badFrame);
                if (_incoming.Length > KeptBytes)
                    _incoming = new byte[KeptBytes];
                if (!frames.IsEmpty)
                    return _batch ? [.. frames.Select(frame => frame is AssignFrame assign ? _plans.Complete(assign) : frame)] : frames;
            }

            return [];
        }
        catch (Exception error) when (error is WebSocketException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            throw new AgentServerException("unreachable", $"the connection to the server was lost: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
        {
            using var limit = new CancellationTokenSource(CloseLimit);
            try
            {
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, limit.Token);
            }
            catch (Exception error) when (error is WebSocketException or OperationCanceledException or IOException)
            {
                // The connection is already broken. The socket only needs to be disposed.
            }
        }

        socket.Dispose();
    }

    private async ValueTask Flush(CancellationToken cancellationToken)
    {
        if (_outgoing.WrittenCount == 0)
            return;
        await socket.SendAsync(_outgoing.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, cancellationToken);
        _outgoing.ResetWrittenCount();
    }

    /// <summary>Reads one message into the receive buffer. Returns its length, or null if the server closed the connection.</summary>
    private async ValueTask<int?> ReadMessage(CancellationToken cancellationToken)
    {
        var length = 0;
        while (true)
        {
            var read = await socket.ReceiveAsync(_incoming.AsMemory(length), cancellationToken);
            if (read.MessageType == WebSocketMessageType.Close)
                return null;
            length += read.Count;
            if (read.EndOfMessage)
                return length;
            if (length < _incoming.Length)
                continue;
            if (length >= LargestMessageBytes)
                throw new AgentServerException("message_too_large", $"the server sent a message larger than {LargestMessageBytes} bytes");
            Array.Resize(ref _incoming, Math.Min(LargestMessageBytes, 2 * length));
        }
    }
}
