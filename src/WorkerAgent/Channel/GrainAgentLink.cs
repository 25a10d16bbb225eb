using System.Buffers;
using Cavra.Actors.WorkerAgent.GrainClient;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// A worker channel over grain calls, using the same batched JSON messages as the WebSocket. Supports one sender and one receiver at a
/// time.
/// </summary>
internal sealed class GrainAgentLink(GatewayClient client, string channelId, TimeSpan pingInterval, Action<string> badFrame) : IAgentLink
{
    // A message is sent once it reaches this size. With one more frame it is still below the silo's limit of 1 MiB.
    private const int BatchBytes = 256 * 1024;
    private readonly ArrayBufferWriter<byte> _outgoing = new();
    private readonly ChannelPlans _plans = new();
    private int _isDisposed;

    /// <inheritdoc/>
    public async ValueTask Send(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        for (var i = 0; i < frames.Count; i++)
        {
            FrameCodec.Write(_outgoing, frames[i]);
            _outgoing.Write("\n"u8);
            if (_outgoing.WrittenCount < BatchBytes && i + 1 < frames.Count) continue;
            var message = _outgoing.WrittenSpan.ToArray();
            _outgoing.ResetWrittenCount();
            await GrainAgentServer.TranslateErrorAsync(client.SendFramesAsync(channelId, message, cancellationToken));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> Receive(CancellationToken cancellationToken)
    {
        while (true)
        {
            var message = await GrainAgentServer.TranslateErrorAsync(client.ReceiveFramesAsync(channelId, pingInterval, cancellationToken));
            var frames = FrameCodec.Read(message, batch: true, badFrame);
            if (!frames.IsEmpty) return [.. frames.Select(frame => frame is AssignFrame assign ? _plans.Complete(assign) : frame)];
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0) return;
        try
        {
            await client.CloseChannelAsync(channelId);
        }
        catch (GatewayException)
        {
            // The silo also closes the channel when the connection ends or the pings stop.
        }
    }
}
