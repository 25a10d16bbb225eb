using System.Buffers;
using System.Net.WebSockets;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>A worker channel over a WebSocket. Supports one sender and one receiver at a time.</summary>
internal sealed class WebSocketWorkerLink(WebSocket socket, Action<string> onInvalidFrame) : IWorkerLink
{
    /// <summary>The size limit for incoming messages. The largest message is an assignment, which contains a whole plan.</summary>
    internal const int MaxMessageBytes = 64 * 1024 * 1024;

    // The receive buffer shrinks back to this size between messages, because large plans are rare.
    private const int MaxRetainedBufferBytes = 1024 * 1024;

    // A batch is sent once it reaches this size. A single frame may be larger.
    private const int BatchBytes = 256 * 1024;
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);
    private readonly ArrayBufferWriter<byte> _outgoing = new(64 * 1024);
    private readonly bool _isBatching = socket.SubProtocol == FrameCodec.BatchProtocol;
    private readonly ChannelPlanCache _plans = new();
    private byte[] _incoming = new byte[64 * 1024];

    /// <inheritdoc/>
    public async ValueTask SendFramesAsync(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        try
        {
            _outgoing.ResetWrittenCount();
            foreach (var frame in frames)
            {
                if (_outgoing.WrittenCount > 0 && (!_isBatching || _outgoing.WrittenCount >= BatchBytes))
                    await FlushOutgoingAsync(cancellationToken);
                if (_outgoing.WrittenCount > 0)
                    _outgoing.Write("\n"u8);
                FrameCodec.WriteFrame(_outgoing, frame);
            }

            await FlushOutgoingAsync(cancellationToken);
        }
        catch (Exception error) when (error is WebSocketException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            throw new OrchestratorClientException("unreachable", $"the connection to the server was lost: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> ReceiveFramesAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (await ReadMessageAsync(cancellationToken) is { } length)
            {
                var frames = FrameCodec.ReadFrames(_incoming.AsSpan(0, length), _isBatching, onInvalidFrame);
                if (_incoming.Length > MaxRetainedBufferBytes)
                    _incoming = new byte[MaxRetainedBufferBytes];
                if (!frames.IsEmpty)
                    return _isBatching
                        ? [.. frames.Select(frame => frame is AssignFrame assign ? _plans.RestoreCachedSteps(assign) : frame)]
                        : frames;
            }

            return [];
        }
        catch (Exception error) when (error is WebSocketException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            throw new OrchestratorClientException("unreachable", $"the connection to the server was lost: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
        {
            using var timeoutCts = new CancellationTokenSource(CloseTimeout);
            try
            {
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, timeoutCts.Token);
            }
            catch (Exception error) when (error is WebSocketException or OperationCanceledException or IOException)
            {
                // The connection is already broken. The socket only needs to be disposed.
            }
        }

        socket.Dispose();
    }

    private async ValueTask FlushOutgoingAsync(CancellationToken cancellationToken)
    {
        if (_outgoing.WrittenCount == 0)
            return;
        await socket.SendAsync(_outgoing.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, cancellationToken);
        _outgoing.ResetWrittenCount();
    }

    /// <summary>Reads one message into the receive buffer. Returns its length, or null if the server closed the connection.</summary>
    private async ValueTask<int?> ReadMessageAsync(CancellationToken cancellationToken)
    {
        var length = 0;
        while (true)
        {
            var result = await socket.ReceiveAsync(_incoming.AsMemory(length), cancellationToken);
            if (result.MessageType == WebSocketMessageType.Close)
                return null;
            length += result.Count;
            if (result.EndOfMessage)
                return length;
            if (length < _incoming.Length)
                continue;
            if (length >= MaxMessageBytes)
                throw new OrchestratorClientException("message_too_large", $"the server sent a message larger than {MaxMessageBytes} bytes");
            Array.Resize(ref _incoming, Math.Min(MaxMessageBytes, 2 * length));
        }
    }
}
