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

    private protected readonly Lock Gate = new();
    private RequestList _waiting;
    private RequestList _running;
    private Continuation? _firstContinuation;
    private Continuation? _lastContinuation;
    private TaskCompletionSource? _quiet;
    private int _exclusiveRunning;
    private int _readOnlyRunning;
    private int _overtakers;
    private bool _scheduled;
    private bool _continuationLast;
    private bool _watched;
    private protected bool Killed;

    private protected TurnQueue(VirtualSilo host) => Host = host;

    internal VirtualSilo Host { get; }

    /// <summary>The <see cref="TimeProvider.GetTimestamp"/> value when the queue was last used.</summary>
    internal long LastUse { get; private protected set; }

    private protected virtual bool IsReentrant => false;

    /// <summary>Whether the queue still accepts requests.</summary>
    private protected virtual bool IsOpen => !Killed;

    /// <summary>Returns false while no waiting request may start regardless of the reentrancy rules, for example before activation.</summary>
    private protected virtual bool MayBeginAny(Request request) => true;

    /// <summary>Returns the next activation or deactivation request, if any. Called under the lock when no other request is running.</summary>
    private protected virtual Request? NextOfLifecycle(int waiting) => null;

    internal abstract string Name { get; }

    /// <summary>Returns the holder of the object that receives the call.</summary>
    internal abstract Orleans.Serialization.Invocation.ITargetHolder TargetOf(GrainCall call);

    internal virtual void CallFailed(GrainCall call, Exception error)
    {
    }

    /// <summary>
    /// Enqueues or fails a request. Returns false if the queue has closed, in which case the sender must look up its successor.
    /// </summary>
    internal bool TryAccept(Request request)
    {
        Exception? refusal = null;
        bool schedule = false, watch = false;
        lock (Gate)
        {
            if (!IsOpen)
                return false;
            var mayBegin = MayBegin(request);
            if (!request.IsInternal && _waiting.Count >= Host.Options.MailboxLimit)
                refusal = new GrainOverloadedException($"{request.Describe()} was refused: {_waiting.Count} calls wait for {Name} already.");
            else if (!mayBegin && CallChain.WaitsForItself(request, this))
                refusal = new GrainCallDeadlockException(CallChain.DescribeDeadlock(request, this));
            else
            {
                AddWaiting(request);
                // If the request cannot start now, the queue resumes when the blocking work completes.
                schedule = (mayBegin || NextOfLifecyclePeek()) && Wake();
                watch = !request.IsInternal && !_watched && (_watched = true);
            }
        }

        if (refusal is not null)
            request.Fail(refusal);
        if (watch)
            Host.Timeouts.Watch(this, request.SentAt);
        if (schedule)
            Host.Executor.Schedule(this, again: false);
        return true;
    }

    internal void Post(Continuation continuation)
    {
        lock (Gate)
        {
            if (Killed)
                return;
            if (_lastContinuation is null)
                _firstContinuation = continuation;
            else
                _lastContinuation.Next = continuation;
            _lastContinuation = continuation;
            if (!Wake())
                return;
        }

        Host.Executor.Schedule(this, again: false);
    }

    /// <summary>Removes a completed request from the running list.</summary>
    internal void Completed(Request request)
    {
        TaskCompletionSource? quiet = null;
        lock (Gate)
        {
            request.Stage = RequestStage.Done;
            if (Killed)
                return;
            _running.Remove(request);
            CountRunning(request, -1);
            if (request.CountsAsUse)
                LastUse = Host.Time.GetTimestamp();
            if (_quiet is not null && IsQuiet)
                (quiet, _quiet) = (_quiet, null);
        }

        quiet?.TrySetResult();
    }

    /// <summary>Schedules the queue after a state change that was made outside its turns.</summary>
    private protected void Nudge()
    {
        lock (Gate)
        {
            if (!Wake())
                return;
        }

        Host.Executor.Schedule(this, again: false);
    }

    private protected bool MayBegin(Request request)
    {
        if (!MayBeginAny(request))
            return false;
        if (_running.Count == 0 || IsReentrant || request.IsAlwaysInterleave)
            return true;
        if (_exclusiveRunning == 0 && (_readOnlyRunning == 0 || request.IsReadOnly))
            return true;
        return false;
    }

    private void AddWaiting(Request request)
    {
        request.Queue = this;
        request.Stage = RequestStage.Waiting;
        _waiting.Add(request);
        if (MayOvertake(request))
            _overtakers++;
    }

    private static bool MayOvertake(Request request) =>
        request.IsAlwaysInterleave || request.IsReadOnly;

    private void RemoveWaiting(Request request)
    {
        _waiting.Remove(request);
        if (MayOvertake(request))
            _overtakers--;
    }

    private bool Wake() => !_scheduled && !Killed && (_scheduled = true);

    private static ExecutionContext CaptureCleanContext()
    {
        ExecutionContext? clean = null;
        var thread = new Thread(() => clean = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return clean ?? throw new UnreachableException("A fresh thread has an execution context.");
    }
}
