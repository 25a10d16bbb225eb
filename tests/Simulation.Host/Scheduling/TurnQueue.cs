using System.Diagnostics;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// The mailbox and scheduler of one activation, observer, subscriber or silo component. Requests start in arrival order, subject to the
/// reentrancy rules, and their continuations return to this queue. Turns never run concurrently, and no thread is blocked while code
/// awaits.
/// </summary>
internal abstract partial class TurnQueue : IThreadPoolWorkItem
{
    private static readonly ExecutionContext CleanContext = CaptureCleanContext();

    private protected readonly Lock QueueLock = new();
    private RequestList _waiting;
    private RequestList _running;
    private RequestContinuation? _firstContinuation;
    private RequestContinuation? _lastContinuation;
    private TaskCompletionSource? _idleSignal;
    private int _exclusiveRunning;
    private int _readOnlyRunning;
    private int _overtakingCount;
    private bool _scheduled;
    private bool _lastTurnWasContinuation;
    private bool _timeoutCheckScheduled;
    private protected bool IsKilled;

    private protected TurnQueue(VirtualSilo silo) => Silo = silo;

    internal VirtualSilo Silo { get; }

    /// <summary>The <see cref="TimeProvider.GetTimestamp"/> value when the queue was last used.</summary>
    internal long LastUsedAt { get; private protected set; }

    private protected virtual bool IsReentrant => false;

    /// <summary>Whether the queue still accepts requests.</summary>
    private protected virtual bool IsOpen => !IsKilled;

    /// <summary>Returns false while no waiting request may start regardless of the reentrancy rules, for example before activation.</summary>
    private protected virtual bool CanStartRequests(TurnRequest request) => true;

    /// <summary>Returns the next activation or deactivation request, if any. Called under the lock when no other request is running.</summary>
    private protected virtual TurnRequest? CreateNextLifecycleRequest(int waiting) => null;

    internal abstract string Name { get; }

    /// <summary>Returns the holder of the object that receives the call.</summary>
    internal abstract Orleans.Serialization.Invocation.ITargetHolder GetCallTarget(GrainCall call);

    internal virtual void OnCallFailed(GrainCall call, Exception error)
    {
    }

    /// <summary>
    /// Enqueues or fails a request. Returns false if the queue has closed, in which case the sender must look up its successor.
    /// </summary>
    internal bool TryAcceptRequest(TurnRequest request)
    {
        Exception? rejection = null;
        bool schedule = false, scheduleCheck = false;
        lock (QueueLock)
        {
            if (!IsOpen)
                return false;
            var canStart = CanStartRequest(request);
            if (!request.IsInternal && _waiting.Count >= Silo.Options.MaxMailboxSize)
                rejection = new GrainOverloadedException($"{request.Describe()} was refused: {_waiting.Count} calls wait for {Name} already.");
            else if (!canStart && CallChainInspector.WouldDeadlock(request, this))
                rejection = new GrainCallDeadlockException(CallChainInspector.DescribeDeadlock(request, this));
            else
            {
                AddWaiting(request);
                // If the request cannot start now, the queue resumes when the blocking work completes.
                schedule = (canStart || CanStartLifecycleRequest()) && TryMarkScheduled();
                scheduleCheck = !request.IsInternal && !_timeoutCheckScheduled && (_timeoutCheckScheduled = true);
            }
        }

        if (rejection is not null)
            request.Fail(rejection);
        if (scheduleCheck)
            Silo.Timeouts.ScheduleCheck(this, request.SentAt);
        if (schedule)
            Silo.Executor.ScheduleQueue(this, isYielding: false);
        return true;
    }

    internal void EnqueueContinuation(RequestContinuation continuation)
    {
        lock (QueueLock)
        {
            if (IsKilled)
                return;
            if (_lastContinuation is null)
                _firstContinuation = continuation;
            else
                _lastContinuation.Next = continuation;
            _lastContinuation = continuation;
            if (!TryMarkScheduled())
                return;
        }

        Silo.Executor.ScheduleQueue(this, isYielding: false);
    }

    /// <summary>Removes a completed request from the running list.</summary>
    internal void OnRequestCompleted(TurnRequest request)
    {
        TaskCompletionSource? idleSignal = null;
        lock (QueueLock)
        {
            request.Stage = RequestStage.Done;
            if (IsKilled)
                return;
            _running.Remove(request);
            AdjustRunningCount(request, -1);
            if (request.ResetsIdleTime)
                LastUsedAt = Silo.Time.GetTimestamp();
            if (_idleSignal is not null && IsIdle)
                (idleSignal, _idleSignal) = (_idleSignal, null);
        }

        idleSignal?.TrySetResult();
    }

    /// <summary>Schedules the queue after a state change that was made outside its turns.</summary>
    private protected void EnsureScheduled()
    {
        lock (QueueLock)
        {
            if (!TryMarkScheduled())
                return;
        }

        Silo.Executor.ScheduleQueue(this, isYielding: false);
    }

    private protected bool CanStartRequest(TurnRequest request)
    {
        if (!CanStartRequests(request))
            return false;
        if (_running.Count == 0 || IsReentrant || request.IsAlwaysInterleave)
            return true;
        if (_exclusiveRunning == 0 && (_readOnlyRunning == 0 || request.IsReadOnly))
            return true;
        return false;
    }

    private void AddWaiting(TurnRequest request)
    {
        request.Queue = this;
        request.Stage = RequestStage.Waiting;
        _waiting.Add(request);
        if (CanOvertake(request))
            _overtakingCount++;
    }

    private static bool CanOvertake(TurnRequest request) =>
        request.IsAlwaysInterleave || request.IsReadOnly;

    private void RemoveWaiting(TurnRequest request)
    {
        _waiting.Remove(request);
        if (CanOvertake(request))
            _overtakingCount--;
    }

    private bool TryMarkScheduled() => !_scheduled && !IsKilled && (_scheduled = true);

    private static ExecutionContext CaptureCleanContext()
    {
        ExecutionContext? clean = null;
        var thread = new Thread(() => clean = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return clean ?? throw new UnreachableException("A fresh thread has an execution context.");
    }
}
