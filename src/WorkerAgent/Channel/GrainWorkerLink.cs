using System.Buffers;
using Cavra.Actors.WorkerAgent.GrainClient;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// A worker channel over grain calls, using the same batched JSON messages as the WebSocket. Supports one sender and one receiver at a
/// time.
/// </summary>
internal sealed class GrainWorkerLink(GatewayClient client, string channelId, TimeSpan pingInterval, Action<string> onInvalidFrame) : IWorkerLink
{
    // A message is sent once it reaches this size. With one more frame it is still below the silo's limit of 1 MiB.
    private const int BatchBytes = 256 * 1024;
    private readonly ArrayBufferWriter<byte> _outgoing = new();
    private readonly ChannelPlanCache _plans = new();
    private int _isDisposed;

    /// <inheritdoc/>
    public async ValueTask SendFramesAsync(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        for (var i = 0; i < frames.Count; i++)
        {
            FrameCodec.WriteFrame(_outgoing, frames[i]);
            _outgoing.Write("\n"u8);
            if (_outgoing.WrittenCount < BatchBytes && i + 1 < frames.Count) continue;
            var message = _outgoing.WrittenSpan.ToArray();
            _outgoing.ResetWrittenCount();
            await GrainOrchestratorClient.TranslateErrorAsync(client.SendFramesAsync(channelId, message, cancellationToken));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> ReceiveFramesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var message = await GrainOrchestratorClient.TranslateErrorAsync(client.ReceiveFramesAsync(channelId, pingInterval, cancellationToken));
            var frames = FrameCodec.ReadFrames(message, isBatch: true, onInvalidFrame);
            if (!frames.IsEmpty) return [.. frames.Select(frame => frame is AssignFrame assign ? _plans.RestoreCachedSteps(assign) : frame)];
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
