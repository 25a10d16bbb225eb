namespace Cavra.Actors.Simulation.Silos;

internal enum RequestStage : byte
{
    Waiting,
    Running,
    Done,
}

/// <summary>
/// A unit of work for a turn queue, such as a call, a timer tick or an activation. The request is also the task scheduler of its code, so
/// each continuation returns to the correct queue and is attributed to this request without ambient state. As in Orleans, grain code has no
/// synchronization context.
/// </summary>
internal abstract class TurnRequest : TaskScheduler
{
    private Task? _task;

    /// <summary>The links in the queue's list of waiting requests or, once started, of running requests.</summary>
    internal TurnRequest? Next, Previous;

    /// <summary>The queue in which the request waits and runs.</summary>
    internal TurnQueue? Queue;

    /// <summary>The request that made this call. Cleared when this request ends, so that chains retain only running requests.</summary>
    internal TurnRequest? Caller;

    /// <summary>The <see cref="TimeProvider.GetTimestamp"/> value when the request was sent, or 0 for work without a call timeout.</summary>
    internal long SentAt;

    internal RequestStage Stage;

    internal bool TimedOut;

    /// <summary>The request whose code is running on the current thread, or null outside a turn.</summary>
    internal static new TurnRequest? Current => TaskScheduler.Current as TurnRequest;

    /// <summary>The number of times that the request was forwarded from a deactivating activation to its successor.</summary>
    internal int ForwardCount;

    internal virtual CallFlags Flags => CallFlags.None;

    internal bool IsAlwaysInterleave => Flags.HasFlag(CallFlags.AlwaysInterleave);

    internal bool IsReadOnly => Flags.HasFlag(CallFlags.ReadOnly);

    /// <summary>Whether the request targets the grain rather than one activation, so that it can be forwarded to a successor.</summary>
    internal virtual bool CanForward => false;

    /// <summary>Whether this is internal work of the silo, which has no mailbox limit or deadline and may run while the silo drains.</summary>
    internal virtual bool IsInternal => true;

    /// <summary>Whether running the request resets the idle time of the activation.</summary>
    internal virtual bool ResetsIdleTime => true;

    /// <summary>Returns a description of the request for messages, such as <c>IThing.Do(key)</c>.</summary>
    internal abstract string Describe();

    /// <summary>
    /// Fails the request without waiting for its result. May be called from any thread, even after the request has completed.
    /// </summary>
    internal abstract void Fail(Exception error);

    /// <summary>Performs the work of the request. Runs as a turn.</summary>
    protected abstract Task InvokeAsync();

    /// <summary>Delivers the outcome to the caller.</summary>
    protected abstract void DeliverOutcome(Task outcome);

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Runs the first turn. The caller must restore the thread's contexts afterward.</summary>
    // Starting a task is the only way to become the current scheduler. QueueTask runs this task inline.
    internal void RunFirstTurn() => new Task(static self => ((TurnRequest)self!).InvokeAndTrackCompletion(), this).Start(this);

    /// <summary>Runs a later turn of the request.</summary>
    internal void RunContinuation(Task task) => TryExecuteTask(task);

    private void InvokeAndTrackCompletion()
    {
        Task task;
        try
        {
            task = InvokeAsync() ?? throw new InvalidOperationException($"{Describe()} returned null instead of a task.");
        }
        catch (Exception error)
        {
            task = Task.FromException(error);
        }

        if (task.IsCompleted)
        {
            CompleteRequest(task);
            return;
        }

        // The awaiter captures this scheduler, so completion runs as a turn of this queue. It runs inline if the last turn finishes on this
        // scheduler.
        _task = task;
        task.GetAwaiter().UnsafeOnCompleted(CompletePendingTask);
    }

    private void CompletePendingTask() => CompleteRequest(_task!);

    // Promises complete here, inside a task of this scheduler, so other code's continuations never run inline in this turn. Grain
    // continuations go to their queues, and those of external callers go to the thread pool or their context.
    // `RunContinuationsAsynchronously` would achieve the same, but it routes `Task.WhenAll` through the thread pool even when the executor
    // does not use the pool.
    private void CompleteRequest(Task outcome)
    {
        Queue!.OnRequestCompleted(this);
        Caller = null;
        _task = null;
        DeliverOutcome(outcome);
    }

    protected override void QueueTask(Task task)
    {
        if (ReferenceEquals(task.AsyncState, this))
            TryExecuteTask(task);
        else
            Queue!.EnqueueContinuation(new RequestContinuation(this, task));
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        !taskWasPreviouslyQueued && ReferenceEquals(Current, this) && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [];
}

/// <summary>Internal work of the silo, given as a delegate. Used for observers, subscribers and reminders.</summary>
internal sealed class InternalWorkRequest(string description, Func<Task> work) : TurnRequest
{
    private readonly TaskCompletionSource _completion = new();

    internal Task Completion => _completion.Task;

    internal override string Describe() => description;

    internal override void Fail(Exception error) => _completion.TrySetException(error);

    protected override Task InvokeAsync() => work();

    protected override void DeliverOutcome(Task outcome) => _completion.TrySetFromTask(outcome);
}
