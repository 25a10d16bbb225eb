using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Runs the cleanups before a known failure or a cancellation takes effect.</summary>
internal static partial class SessionMachine
{
    /// <summary>Ends or pauses the run, after any cleanups that are due. The failure of one cleanup does not stop the others.</summary>
    private static void StopAfterCleanup(SessionTurn turn, SessionState then, SessionReason? reason, string detail)
    {
        var session = turn.Session;
        if (session.Cleanup is not null)
        {
            AdvanceSession(turn);
            return;
        }

        var due = CleanupRules.ListDue(session);
        if (due.IsEmpty || (then == SessionState.Paused && CleanupRules.MustWait(session)))
        {
            turn.EmitEvent(CreateStopEvent(then, reason, detail));
            return;
        }

        StartCleanup(turn, new() { StepNumbers = due, Afterward = then, Cause = reason, CauseDetail = detail });
    }

    /// <summary>Returns false if the cancellation takes effect at once, as it does during a rollback or a cleanup.</summary>
    private static bool TryCancelAfterCleanup(SessionTurn turn, CancelSession cancel)
    {
        var session = turn.Session;
        if (cancel.Backout || session is not { Cleanup: null, Rollback: null, IsReconciling: false, Run: not { Stop.Cancels: true } })
            return false;
        if (CleanupRules.ListDue(session) is not [_, ..] due)
            return false;

        turn.Approvals.VoidOpen();
        if (session.Run is not null)
            turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = cancel.Reason, StopBy = GetStopDeadline(turn) });
        StartCleanup(turn, new()
        {
            StepNumbers = due,
            Afterward = SessionState.Cancelled,
            Cause = SessionReason.CancelledByOperator,
            CauseDetail = cancel.Reason,
        });
        return true;
    }

    private static void StartCleanup(SessionTurn turn, CleanupStarted started)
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
        if (!isBusy)
            AdvanceOrQueueForWorker(turn);
    }

    private static void ContinueCleanupAfterStop(SessionTurn turn, bool workerLost)
    {
        const string Detail = "the worker was lost while the step was stopping. To run the cleanup, check the step and cancel again";
        if (workerLost)
            turn.EmitEvent(CreateStopEvent(SessionState.Paused, SessionReason.WorkerLost, Detail));
        else
            AdvanceSession(turn);
    }

    private static void FinishCleanup(SessionTurn turn, CleanupStarted started)
    {
        var detail = CleanupRules.DescribeResult(turn.Session, started);
        turn.EmitEvent(CreateStopEvent(started.Afterward, started.Cause, detail), started.CausedBy);
    }

    /// <summary>A run that continues needs its cleanups again. Their first approval covers that.</summary>
    private static void ResetEarlyCleanups(SessionTurn turn)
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

    private static SessionEvent CreateStopEvent(SessionState state, SessionReason? reason, string detail) => state switch
    {
        SessionState.Failed => new SessionFailed { To = state, Reason = reason, Detail = detail },
        SessionState.Cancelled => new SessionCancelled { To = state, Reason = reason, Detail = detail },
        _ => new SessionPaused { To = state, Reason = reason, Detail = detail },
    };
}
