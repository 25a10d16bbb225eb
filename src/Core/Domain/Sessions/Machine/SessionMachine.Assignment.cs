using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Continues a run after its worker has answered an assignment.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision HandleAssignmentAck(SessionTurn turn, AssignmentAckFrame ack)
    {
        if (ack.Accepted) return turn.ToAcceptedDecision();

        // The worker's journal has a past that the database lacks, even if no server noticed the loss.
        if (ack.Reason == ApiError.StaleAssignment && LostCommitRules.CanRepeatChange(turn))
            return ReconcileLostCommits(turn.Session, restoreId: null, turn.DecisionContext);
        return turn.Placement.FailAssignment(AssignmentFailure.Refused, ack.Reason ?? "the worker declined the assignment", null);
    }

    private static SessionDecision HandlePreflightResult(SessionTurn turn, PreflightFrame preflight)
    {
        if (!preflight.Ok)
        {
            var failed = preflight.Checks.FirstOrDefault(c => !c.Ok);
            return turn.Placement.FailAssignment(
                AssignmentFailure.AssignmentError,
                failed is null ? "pre-flight checks failed" : $"pre-flight check {failed.Name}: {failed.Detail}",
                preflight
            );
        }

        if (WindowRules.IsMissed(turn.Session, turn.DecisionContext)) return FailForMissedWindow(turn);
        if (turn.Session.Placement.IsOutdated) return turn.Placement.LeaveOutdatedWorker();
        turn.MarkWorkerReady();
        if (turn.Session.State == SessionState.Rollback) ResumeRollbackOnWorker(turn);
        else AdvanceSession(turn, ignoreRetryDelay: true);
        return turn.ToAcceptedDecision();
    }
}
