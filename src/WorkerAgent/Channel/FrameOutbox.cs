using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// Queues frames for the orchestrator in order until they are acknowledged, and resends them after a reconnect. Output is bounded per step
/// execution: at the limit the sender waits, which applies backpressure to the step's pipes.
/// </summary>
internal sealed class FrameOutbox : IDisposable
{
    /// <summary>How long a non-urgent frame may wait to be batched with later frames.</summary>
    internal static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(25);

    /// <summary>The maximum number of unacknowledged output frames per step execution.</summary>
    internal const int MaxUnackedOutputFrames = 256;

    /// <summary>The maximum number of unacknowledged output characters per step execution.</summary>
    internal const int MaxUnackedOutputChars = 4 * 1024 * 1024;

    private const int MaxBatchSize = 64;
    private readonly Lock _lock = new();
    private readonly string _senderId = Guid.NewGuid().ToString("N")[..12];
    private readonly LinkedList<QueuedFrame> _frames = new();
    private readonly Dictionary<string, LinkedListNode<QueuedFrame>> _framesByMessageId = new(StringComparer.Ordinal);
    private readonly Dictionary<StepKey, UnackedStepOutput> _outputByStep = [];
    private LinkedListNode<QueuedFrame>? _nextToSend;
    private TaskCompletionSource _framesAvailable = CreateSignal();
    private readonly Timer _batchTimer;
    private long _messageCounter;
    private bool _isBatchTimerRunning;

    // The batch timer always uses real time, regardless of the worker's time provider.
    internal FrameOutbox() =>
        _batchTimer = new Timer(static state => ((FrameOutbox)state!).OnBatchDelayElapsed(), this, Timeout.Infinite, Timeout.Infinite);

    private sealed record QueuedFrame(AgentFrame Frame, StepKey? OutputKey, TaskCompletionSource? Acknowledged);

    private sealed class UnackedStepOutput(SessionId session)
    {
        internal SessionId Session { get; } = session;

        internal Queue<LinkedListNode<QueuedFrame>> Frames { get; } = new();

        internal int CharacterCount { get; set; }

        internal TaskCompletionSource? SpaceAvailable { get; set; }

        internal bool IsFull => Frames.Count >= MaxUnackedOutputFrames || CharacterCount >= MaxUnackedOutputChars;
    }

    /// <summary>Queues a control frame for immediate sending.</summary>
    internal void Enqueue(AgentFrame frame)
    {
        lock (_lock)
        {
            AppendFrame(frame, null);
            _framesAvailable.TrySetResult();
        }
    }

    /// <summary>
    /// Queues a control frame that is sent with the next frame, or after <see cref="BatchDelay"/>. Use it for updates that the next frame
    /// supersedes: a step's start and its result then need only one message, one turn and one commit.
    /// </summary>
    internal void EnqueueDeferred(AgentFrame frame)
    {
        lock (_lock)
        {
            AppendFrame(frame, null);
            if (_isBatchTimerRunning)
                return;
            _isBatchTimerRunning = true;
            _batchTimer.Change(BatchDelay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Queues an output frame. Waits while the step execution has too much unacknowledged output.</summary>
    /// <param name="acknowledged">Is completed when the orchestrator acknowledges the frame, but not when the frame is discarded.</param>
    internal async ValueTask EnqueueOutputAsync(
        StepKey stepKey, StepOutputFrame frame, CancellationToken cancellationToken, TaskCompletionSource? acknowledged = null)
    {
        while (true)
        {
            Task spaceAvailable;
            lock (_lock)
            {
                if (!_outputByStep.TryGetValue(stepKey, out var output))
                    _outputByStep[stepKey] = output = new UnackedStepOutput(frame.SessionId);
                if (!output.IsFull)
                {
                    output.CharacterCount += frame.Data.Length;
                    output.Frames.Enqueue(AppendFrame(frame, stepKey, acknowledged));
                    _framesAvailable.TrySetResult();
                    return;
                }

                spaceAvailable = (output.SpaceAvailable ??= CreateSignal()).Task;
            }

            await spaceAvailable.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Returns the unacknowledged frame with this message ID, or null if it was acknowledged or never queued here.</summary>
    internal AgentFrame? FindByMessageId(string messageId)
    {
        lock (_lock)
            return _framesByMessageId.TryGetValue(messageId, out var node) ? node.Value.Frame : null;
    }

    /// <summary>
    /// Removes a control frame that the orchestrator has acknowledged. Output frames are acknowledged by sequence number instead.
    /// </summary>
    internal void AcknowledgeControlFrame(string messageId)
    {
        lock (_lock)
        {
            if (_framesByMessageId.TryGetValue(messageId, out var node) && node.Value.OutputKey is null)
                Remove(node);
        }
    }

    /// <summary>Removes a step's output frames up to the acknowledged sequence number.</summary>
    internal void AcknowledgeOutput(OutputAckFrame ack)
    {
        lock (_lock)
            foreach (var (key, output) in _outputByStep)
                if (
                    output.Session == ack.SessionId
                    && key.Step == ack.StepNumber
                    && (ack.Attempt ?? key.Attempt) == key.Attempt
                    && (ack.IsRollback ?? key.IsRollback) == key.IsRollback
                )
                    RemoveOutputFrames(output, ack.StreamSeq);
    }

    /// <summary>Discards a step execution's remaining output after the orchestrator has accepted its result.</summary>
    internal void DiscardStepOutput(StepKey stepKey)
    {
        lock (_lock)
        {
            if (_outputByStep.Remove(stepKey, out var output))
                RemoveOutputFrames(output, long.MaxValue);
        }
    }

    /// <summary>
    /// Discards the queued frames of a finished assignment, except those that the orchestrator is waiting for: the acknowledgement, a
    /// preflight failure and step results.
    /// </summary>
    internal void DiscardAssignmentFrames(AssignmentId assignment)
    {
        lock (_lock)
        {
            foreach (var key in _outputByStep.Keys.Where(key => key.Assignment == assignment).ToList())
                if (_outputByStep.Remove(key, out var output))
                    RemoveOutputFrames(output, long.MaxValue);
            for (var node = _frames.First; node is not null;)
            {
                var next = node.Next;
                if (
                    node.Value.Frame is SessionFrame frame and not (StepResultFrame or AssignmentAckFrame or PreflightFrame { Ok: false })
                    && frame.AssignmentId == assignment
                )
                    Remove(node);

                node = next;
            }
        }
    }

    /// <summary>Marks all unacknowledged frames to be resent in order on a new channel.</summary>
    internal void RequeueUnacknowledged()
    {
        lock (_lock)
        {
            _nextToSend = _frames.First;
            if (_nextToSend is not null)
                _framesAvailable.TrySetResult();
        }
    }

    /// <summary>Waits for and returns the next batch of frames not yet sent on the current channel.</summary>
    internal async Task<ImmutableArray<AgentFrame>> ReadNextBatchAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task ready;
            lock (_lock)
            {
                var frames = ImmutableArray.CreateBuilder<AgentFrame>();
                while (_nextToSend is { } node && frames.Count < MaxBatchSize)
                {
                    frames.Add(node.Value.Frame);
                    _nextToSend = node.Next;
                    // Acknowledgements are not themselves acknowledged, so send each only once. If one is lost, the orchestrator resends
                    // the original frame.
                    if (node.Value.Frame is AckFrame)
                        Remove(node);
                }

                if (frames.Count > 0)
                    return frames.DrainToImmutable();
                if (_framesAvailable.Task.IsCompleted)
                    _framesAvailable = CreateSignal();
                ready = _framesAvailable.Task;
            }

            await ready.WaitAsync(cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _batchTimer.Dispose();

    private LinkedListNode<QueuedFrame> AppendFrame(AgentFrame frame, StepKey? outputKey, TaskCompletionSource? acknowledged = null)
    {
        // An acknowledgement keeps the message ID of the frame that it acknowledges.
        var isAck = frame is AckFrame;
        var id = isAck ? frame.MessageId : string.Create(CultureInfo.InvariantCulture, $"{_senderId}-{++_messageCounter}");
        var node = _frames.AddLast(new QueuedFrame(frame with { MessageId = id }, outputKey, acknowledged));
        if (!isAck)
            _framesByMessageId[id!] = node;
        _nextToSend ??= node;
        return node;
    }

    private void OnBatchDelayElapsed()
    {
        lock (_lock)
        {
            _isBatchTimerRunning = false;
            if (_nextToSend is not null)
                _framesAvailable.TrySetResult();
        }
    }

    private void RemoveOutputFrames(UnackedStepOutput output, long lastSequence)
    {
        while (output.Frames.TryPeek(out var node) && node.Value.Frame is StepOutputFrame frame && frame.StreamSeq <= lastSequence)
        {
            output.Frames.Dequeue();
            output.CharacterCount -= frame.Data.Length;
            if (lastSequence != long.MaxValue)
                node.Value.Acknowledged?.TrySetResult();
            Remove(node);
        }

        if (!output.IsFull && output.SpaceAvailable is { } waiting)
        {
            output.SpaceAvailable = null;
            waiting.TrySetResult();
        }
    }

    private void Remove(LinkedListNode<QueuedFrame> node)
    {
        if (ReferenceEquals(_nextToSend, node))
            _nextToSend = node.Next;
        if (node.Value.Frame is { MessageId: { } id } and not AckFrame)
            _framesByMessageId.Remove(id);
        _frames.Remove(node);
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
