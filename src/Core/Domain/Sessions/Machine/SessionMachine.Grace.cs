using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a cancelled run active while its command has a grace period, so that it keeps its locks, its login and its output.</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns false if the cancellation takes effect at once, as a second one does.</summary>
    private static bool TryCancelAfterGrace(SessionTurn turn, CancelSession cancel)
    {
        var session = turn.Session;
        if (cancel.Backout || session is not { IsReconciling: false, Run: { IsInspection: false, Stop: not { Cancels: true } } run }
            || StepGrace.GetSeconds(session.Plan.Steps[run.Key.Step - 1]) == 0)
            return false;
        turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = cancel.Reason, StopBy = GetStopDeadline(turn) });
        return true;
    }

    /// <summary>Ends the run after its command has ended. Returns false if nobody has cancelled it, or a cleanup comes first.</summary>
    private static bool TryFinishCancellation(SessionTurn turn, Run execution)
    {
        var session = turn.Session;
        if (execution.Stop is not { Cancels: true } stop || session.Cleanup?.Started.StepNumbers.Contains(execution.Key.Step) == false)
            return false;
        var detail = CleanupRules.ListDue(session).IsEmpty ? stop.Reason : $"{stop.Reason}; the cleanup did not run";
        turn.EmitEvent(CreateStopEvent(SessionState.Cancelled, SessionReason.CancelledByOperator, detail), stop.RequestedBy);
        return true;
    }
}
