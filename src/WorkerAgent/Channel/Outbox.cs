using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// Queues frames for the orchestrator in order until they are acknowledged, and resends them after a reconnect. Output is bounded per step
/// execution: at the limit the sender waits, which applies backpressure to the step's pipes.
/// </summary>
internal sealed class Outbox : IDisposable
{
    /// <summary>How long a non-urgent frame may wait to be batched with later frames.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum number of unacknowledged output frames per step execution.</summary>
    internal const int RunFrames = 256;

    /// <summary>The maximum number of unacknowledged output characters per step execution.</summary>
    internal const int RunCharacters = 4 * 1024 * 1024;

    private const int LargestBatch = 64;
    private readonly Lock _lock = new();
    private readonly string _sender = Guid.NewGuid().ToString("N")[..12];
    private readonly LinkedList<Entry> _frames = new();
    private readonly Dictionary<string, LinkedListNode<Entry>> _byMessage = new(StringComparer.Ordinal);
    private readonly Dictionary<StepKey, RunOutput> _runs = [];
    private LinkedListNode<Entry>? _next;
    private TaskCompletionSource _ready = NewSignal();
    private readonly Timer _patience;
    private long _count;
    private bool _isPatient;

    // The batch timer always uses real time, regardless of the worker's time provider.
    internal Outbox() => _patience = new Timer(static box => ((Outbox)box!).LosePatience(), this, Timeout.Infinite, Timeout.Infinite);

    private sealed record Entry(AgentFrame Frame, StepKey? Output);

    private sealed class RunOutput(SessionId session)
    {
        internal SessionId Session { get; } = session;

        internal Queue<LinkedListNode<Entry>> Frames { get; } = new();

        internal int Characters { get; set; }

        internal TaskCompletionSource? Waiting { get; set; }

        internal bool IsFull => Frames.Count >= RunFrames || Characters >= RunCharacters;
    }

    /// <summary>Queues a control frame for immediate sending.</summary>
    internal void Add(AgentFrame frame)
    {
        lock (_lock)
        {
            Put(frame, null);
            _ready.TrySetResult();
        }
    }

    /// <summary>
    /// Queues a control frame that is sent with the next frame, or after <see cref="Patience"/>. Use it for updates that the next frame
    /// supersedes: a step's start and its result then need only one message, one turn and one commit.
    /// </summary>
    internal void AddSoon(AgentFrame frame)
    {
        lock (_lock)
        {
            Put(frame, null);
            if (_isPatient)
                return;
            _isPatient = true;
            _patience.Change(Patience, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Queues an output frame. Waits while the step execution has too much unacknowledged output.</summary>
    internal async ValueTask AddOutput(StepKey run, StepOutputFrame frame, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task full;
            lock (_lock)
            {
                if (!_runs.TryGetValue(run, out var output))
                    _runs[run] = output = new RunOutput(frame.SessionId);
                if (!output.IsFull)
                {
                    output.Characters += frame.Data.Length;
                    output.Frames.Enqueue(Put(frame, run));
                    _ready.TrySetResult();
                    return;
                }

                full = (output.Waiting ??= NewSignal()).Task;
            }

            await full.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Returns the unacknowledged frame with this message ID, or null if it was acknowledged or never queued here.</summary>
    internal AgentFrame? Find(string messageId)
    {
        lock (_lock)
            return _byMessage.TryGetValue(messageId, out var node) ? node.Value.Frame : null;
    }

    /// <summary>
    /// Removes a control frame that the orchestrator has acknowledged. Output frames are acknowledged by sequence number instead.
    /// </summary>
    internal void Acknowledge(string messageId)
    {
        lock (_lock)
        {
            if (_byMessage.TryGetValue(messageId, out var node) && node.Value.Output is null)
                Remove(node);
        }
    }

    /// <summary>Removes a step's output frames up to the acknowledged sequence number.</summary>
    internal void AcknowledgeOutput(OutputAckFrame ack)
    {
        lock (_lock)
            foreach (var (key, output) in _runs)
                if (
                    output.Session == ack.SessionId
                    && key.Step == ack.StepNumber
                    && (ack.Attempt ?? key.Attempt) == key.Attempt
                    && (ack.IsRollback ?? key.IsRollback) == key.IsRollback
                )
                    Trim(output, ack.StreamSeq);
    }

    /// <summary>Discards a step execution's remaining output after the orchestrator has accepted its result.</summary>
    internal void Forget(StepKey run)
    {
        lock (_lock)
        {
            if (_runs.Remove(run, out var output))
                Trim(output, long.MaxValue);
        }
    }

    /// <summary>
    /// Discards the queued frames of a finished assignment, except those that the orchestrator is waiting for: the acknowledgement, a
    /// preflight failure and step results.
    /// </summary>
    internal void Forget(AssignmentId assignment)
    {
        lock (_lock)
        {
            foreach (var key in _runs.Keys.Where(key => key.Assignment == assignment).ToList())
                if (_runs.Remove(key, out var output))
                    Trim(output, long.MaxValue);
            for (var node = _frames.First; node is not null;)
            {
                var following = node.Next;
                if (
                    node.Value.Frame is SessionFrame frame and not (StepResultFrame or AssignmentAckFrame or PreflightFrame { Ok: false })
                    && frame.AssignmentId == assignment
                )
                    Remove(node);

                node = following;
            }
        }
    }

    /// <summary>Marks all unacknowledged frames to be resent in order on a new channel.</summary>
    internal void Rewind()
    {
        lock (_lock)
        {
            _next = _frames.First;
            if (_next is not null)
                _ready.TrySetResult();
        }
    }

    /// <summary>Waits for and returns the next batch of frames not yet sent on the current channel.</summary>
    internal async Task<ImmutableArray<AgentFrame>> Take(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task ready;
            lock (_lock)
            {
                var frames = ImmutableArray.CreateBuilder<AgentFrame>();
                while (_next is { } node && frames.Count < LargestBatch)
                {
                    frames.Add(node.Value.Frame);
                    _next = node.Next;
                    // Acknowledgements are not themselves acknowledged, so send each only once. If one is lost, the orchestrator resends
                    // the original frame.
                    if (node.Value.Frame is AckFrame)
                        Remove(node);
                }

                if (frames.Count > 0)
                    return frames.DrainToImmutable();
                if (_ready.Task.IsCompleted)
                    _ready = NewSignal();
                ready = _ready.Task;
            }

            await ready.WaitAsync(cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _patience.Dispose();

    private LinkedListNode<Entry> Put(AgentFrame frame, StepKey? output)
    {
        // An acknowledgement keeps the message ID of the frame that it acknowledges.
        var isAck = frame is AckFrame;
        var id = isAck ? frame.MessageId : string.Create(CultureInfo.InvariantCulture, $"{_sender}-{++_count}");
        var node = _frames.AddLast(new Entry(frame with { MessageId = id }, output));
        if (!isAck)
            _byMessage[id!] = node;
        _next ??= node;
        return node;
    }

    private void LosePatience()
    {
        lock (_lock)
        {
            _isPatient = false;
            if (_next is not null)
                _ready.TrySetResult();
        }
    }

    private void Trim(RunOutput output, long upTo)
    {
        while (output.Frames.TryPeek(out var node) && node.Value.Frame is StepOutputFrame frame && frame.StreamSeq <= upTo)
        {
            output.Frames.Dequeue();
            output.Characters -= frame.Data.Length;
            Remove(node);
        }

        if (!output.IsFull && output.Waiting is { } waiting)
        {
            output.Waiting = null;
            waiting.TrySetResult();
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        if (ReferenceEquals(_next, node))
            _next = node.Next;
        if (node.Value.Frame is { MessageId: { } id } and not AckFrame)
            _byMessage.Remove(id);
        _frames.Remove(node);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
