using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.Cleanup"/>, which runs before a known failure or a cancellation takes effect.</summary>
internal sealed class CleanupTracker(SessionTurn turn)
{
    /// <summary>Ends or pauses the run, after any cleanups that are due. The failure of one cleanup does not stop the others.</summary>
    public Continuation StopRun(SessionState then, SessionReason? reason, string detail)
    {
        var session = turn.Session;
        if (session.Cleanup is not null)
            return Continuation.Advance;

        var due = CleanupRules.ListDue(session);
        if (due.IsEmpty || (then == SessionState.Paused && CleanupRules.MustWait(session)))
        {
            turn.EmitStop(then, reason, detail);
            return Continuation.Wait;
        }

        return Start(new() { StepNumbers = due, Afterward = then, Cause = reason, CauseDetail = detail });
    }

    /// <summary>Returns null if the cancellation takes effect immediately, as it does during a rollback or a cleanup.</summary>
    public Continuation? CancelRun(CancelSession cancel)
    {
        var session = turn.Session;
        if (cancel.Backout || session is not { Cleanup: null, Rollback: null, IsReconciling: false, Run: not { Stop.Cancels: true } })
            return null;
        if (CleanupRules.ListDue(session) is not [_, ..] due)
            return null;

        turn.Approvals.VoidOpen();
        if (session.Run is not null)
            turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = cancel.Reason, StopBy = turn.Stops.GetDeadline() });
        return Start(new()
        {
            StepNumbers = due,
            Afterward = SessionState.Cancelled,
            Cause = SessionReason.CancelledByOperator,
            CauseDetail = cancel.Reason,
        });
    }

    private Continuation Start(CleanupStarted started)
    {
        var session = turn.Session;
        // A stopping command or a search for a worker advances the run when it ends.
        var isBusy = session.Run is not null || (!session.Placement.Ready && session.State is SessionState.Queued or SessionState.AssigningWorker);
        SessionState? state = session.Placement.Ready ? SessionState.Executing : SessionState.Queued;
        turn.EmitEvent(started with
        {
            Step = started.StepNumbers[0],
            To = isBusy ? null : state,
            Detail = $"running the cleanup before the run is {started.Afterward.ToWireName()}",
        });
        return isBusy ? Continuation.Wait : Continuation.Resume;
    }

    public Continuation ContinueAfterStop(bool workerLost)
    {
        const string Detail = "the worker was lost while the step was stopping. To run the cleanup, check the step and cancel again";
        if (!workerLost)
            return Continuation.Advance;
        turn.EmitStop(SessionState.Paused, SessionReason.WorkerLost, Detail);
        return Continuation.Wait;
    }

    public void Finish(CleanupStarted started)
    {
        var detail = CleanupRules.DescribeResult(turn.Session, started);
        turn.EmitStop(started.Afterward, started.Cause, detail, started.CausedBy);
    }

    /// <summary>A run that continues needs its cleanups again. Their first approval covers that.</summary>
    public void ResetFinishedEarly()
    {
        foreach (var progress in CleanupRules.ListFinishedEarly(turn.Session).Select(number => turn.Session.Steps[number - 1]).Reverse())
        {
            turn.EmitEvent(new StepRetrying
            {
                Step = progress.Number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = progress.Dispatched ? RetryGate.None : RetryGate.AsPlanned,
                Automatic = false,
                RepeatsHosts = true,
            });
        }
    }
}
