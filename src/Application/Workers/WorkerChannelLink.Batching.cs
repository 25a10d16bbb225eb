using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

// Batches the progress and output of a step that runs on many hosts, so that it needs two commits per second instead of one per host.
// The frames wait here and not on the worker, so a worker crash cannot lose the record of which hosts have started.
public sealed partial class WorkerChannelLink
{
    /// <summary>The first frames of a step are never delayed, so a step on a few hosts is not affected.</summary>
    private const int MinStreamSeqToBatch = 32;

    /// <summary>Well below the number of unacknowledged frames at which a worker stops reading a step's output.</summary>
    private const int MaxDelayedFrames = 64;

    private const int MaxDelayedChunkLength = 8 * 1024;

    // Completing a session's entry ends its delay.
    private readonly Dictionary<SessionId, TaskCompletionSource> _batchDelays = [];

    /// <summary>How long the frames that follow a report of host progress may wait.</summary>
    public TimeSpan HostBatchDelay { get; init; } = TimeSpan.FromMilliseconds(500);

    private static bool CanDelayFrame(SessionFrame frame) =>
        frame is StepOutputFrame { Data.Length: <= MaxDelayedChunkLength } output && (output.Host is not null || !output.Hosts.IsDefaultOrEmpty);

    /// <summary>Delayed frames occupy inbound slots, which all of the worker's sessions share.</summary>
    private bool HasRoomToDelay(Queue<SessionFrame> queue) => queue.Count < MaxDelayedFrames && _inboundSlots.CurrentCount > MaxInboundFrames / 2;

    /// <summary>Waits for more frames if the reported batch belongs to a step that is in progress on many hosts.</summary>
    private async ValueTask WaitForHostFramesAsync(SessionId session, ImmutableArray<SessionFrame> reported)
    {
        if (!reported.Any(frame => frame is StepOutputFrame { StreamSeq: >= MinStreamSeqToBatch, Hosts.IsDefaultOrEmpty: false })
            || !CanDelayFrame(reported[^1]))
            return;
        var delay = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!HasRoomToDelay(_queues[session]) || !_queues[session].All(CanDelayFrame))
                return;
            _batchDelays[session] = delay;
        }

        // If the link closes, the waiting frames are reported at once.
        await delay.Task.WaitAsync(HostBatchDelay, ClosedToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_lock)
            _batchDelays.Remove(session);
    }

    /// <summary>Ends the session's delay if the frame that was just queued cannot wait. The caller holds the lock.</summary>
    private void EndDelayIfUrgent(SessionFrame frame, Queue<SessionFrame> queue)
    {
        if (_batchDelays.TryGetValue(frame.SessionId, out var delay) && !(CanDelayFrame(frame) && HasRoomToDelay(queue)))
            delay.TrySetResult();
    }
}
