using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

// Lets the start, the output and the end of the lease of a short read wait for its result, so that they need one commit instead of five.
// The worker keeps its frames until they are acknowledged, so a server crash loses none of them.
public sealed partial class WorkerChannelLink
{
    /// <summary>A read with more chunks than this is not short, and is no longer delayed.</summary>
    private const int MaxReadChunks = 8;

    // Each entry is completed and removed when its frames can wait no longer.
    private readonly Dictionary<SessionId, TaskCompletionSource> _reads = [];

    /// <summary>How long a frame of a read may wait for the result.</summary>
    public TimeSpan ReadResultTimeout { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Marks the session's current step as a read, until its result arrives or it is canceled.</summary>
    public void BeginRead(SessionId session)
    {
        lock (_lock)
        {
            if (_reads.Count < MaxInboundFrames) _reads.TryAdd(session, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    /// <summary>Queues the end of a read's lease behind its other frames. Returns false if the caller must report it instead.</summary>
    public bool TryAddToRead(LeaseFrame frame)
    {
        bool isNewQueue;
        lock (_lock)
        {
            if (ClosedToken.IsCancellationRequested || !_reads.ContainsKey(frame.SessionId)) return false;
            isNewQueue = _queues.TryAdd(frame.SessionId, new());
            _queues[frame.SessionId].Enqueue(frame);
        }

        if (isNewQueue) _ = DrainSessionQueueAsync(frame.SessionId);
        return true;
    }

    // A worker waits until the record of a Kubernetes request is stored.
    private static bool CanWaitForResult(SessionFrame frame) =>
        frame is StepStartedFrame or StepOutputFrame { StreamSeq: <= MaxReadChunks, KubernetesRequest: null };

    // The server's own frames occupy no slot.
    private void ReleaseInboundSlots(ImmutableArray<SessionFrame> batch)
    {
        var count = batch.Count(frame => frame is not LeaseFrame);
        if (count > 0) _inboundSlots.Release(count);
    }

    private void EndRead(SessionId session)
    {
        lock (_lock)
        {
            if (_reads.Remove(session, out var read)) read.SetResult();
        }
    }

    private async ValueTask WaitForReadResultAsync(SessionId session)
    {
        TaskCompletionSource? read;
        lock (_lock)
        {
            if (!_reads.TryGetValue(session, out read) || _queues[session].Count == 0) return;
        }

        await read.Task.WaitAsync(ReadResultTimeout, ClosedToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
