using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles deadlines that have passed.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision CheckStepDeadlines(SessionTurn turn)
    {
        var session = turn.Session;
        if (session.Run is { } execution)
        {
            if ((execution.Stop?.StopBy ?? execution.ResultBy) > turn.Now)
                return SessionTurn.CreateNoOp("not_due");
            var continuation = turn.Losses.HandleLostExecution(
                "unresponsive",
                execution.Stop is null ? StepReason.Timeout : StepReason.Cancelled,
                execution.Stop is null ? SessionReason.TimedOut : SessionReason.WorkerLost,
                WorkerLossEvidence.Silent
            );
            return Accept(turn, continuation);
        }

        if (session.TargetsWaitSince is not null) return turn.Locks.CheckWaitTimeout();
        if (DeadlineRules.GetNextRetryTime(session) > turn.Now) return SessionTurn.CreateNoOp("not_due");
        return Accept(turn, Continuation.Advance);
    }

    private static SessionDecision CheckRollbackDeadlines(SessionTurn turn, DateTimeOffset? ackedAt)
    {
        if (turn.Session.Run is not null) return CheckStepDeadlines(turn);
        return turn.Session.Placement.Kind switch
        {
            PlacementKind.Seeking => turn.Placement.CheckQueueTimeout(),
            PlacementKind.Offered => turn.Placement.CheckAssignmentTimeout(ackedAt),
            _ => SessionTurn.CreateNoOp("not_due"),
        };
    }

    private static SessionDecision CheckQuestionTimeout(SessionTurn turn)
    {
        if (QuestionTracker.GetAnswerDeadline(turn.Session) is not { } deadline || deadline > turn.Now)
            return SessionTurn.CreateNoOp("not_due");
        var open = QuestionTracker.FindOpenQuestion(turn.Session)!;
        return Accept(turn, turn.Questions.Complete(open, null, StepReason.Timeout, "timed out waiting for an answer"));
    }
}
