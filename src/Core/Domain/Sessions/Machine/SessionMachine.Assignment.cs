using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>Queues the session for a worker. A session that is rolling back stays in the rollback state.</summary>
    private static void QueueForWorker(SessionTurn turn, string? detail = null) => turn.EmitEvent(new SessionQueued
    {
        Detail = detail ?? (turn.Session.Placement is { IsOutdated: true, Worker: var worker } ? $"worker {worker} runs another release" : null),
        To = turn.Session.State == SessionState.Rollback ? null : SessionState.Queued,
        GiveUpAt = turn.Now + turn.Options.QueueTimeout,
    });

    private static SessionDecision HandleWorkerOffer(SessionTurn turn, SessionInput.WorkerOffered offer)
    {
        var session = turn.Session;
        if (session.Placement.NextTryAt > turn.Now) return SessionTurn.CreateNoOp("too_early");
        if (!offer.IsSimulated && SampleRunRules.FindObjection(session) is { } objection)
        {
            AbandonWorkerSearch(turn, SessionReason.FailedAssignment, objection);
            return turn.ToAcceptedDecision();
        }

        var fence = session.Fence + 1;
        turn.EmitEvent(new SessionAssigned
        {
            To = session.State == SessionState.Queued ? SessionState.AssigningWorker : null,
            WorkerId = offer.Worker,
            AssignmentId = AssignmentId.ForSession(session.Id, fence),
            Attempt = fence,
            TransportChannel = offer.Transport,
            AckBy = turn.Now + turn.Options.AckTimeout,
            StopsBetweenHosts = offer.StopsBetweenHosts,
            CanEstimate = offer.CanEstimate && session.Steps.Any(step => step.Estimate is not null),
            Choice = WorkerMoveRules.CanMatter(session, offer.Choice) ? offer.Choice : null,
            ContainerLimits = offer.ContainerLimits,
            WorkerRelease = HasPreviews(session) ? offer.Release : null,
        });
        return turn.ToAcceptedDecision();
    }

    private static SessionDecision HandleAssignmentAck(SessionTurn turn, AssignmentAckFrame ack)
    {
        if (ack.Accepted) return turn.ToAcceptedDecision();

        // The worker's journal has a past that the database lacks, even if no server noticed the loss.
        if (ack.Reason == ApiError.StaleAssignment && LostCommitRules.CanRepeatChange(turn))
            return ReconcileLostCommits(turn.Session, restoreId: null, turn.DecisionContext);
        return FailAssignment(turn, AssignmentFailure.Refused, ack.Reason ?? "the worker declined the assignment", null);
    }

    private static SessionDecision HandlePreflightResult(SessionTurn turn, PreflightFrame preflight)
    {
        if (!preflight.Ok)
        {
            var failed = preflight.Checks.FirstOrDefault(c => !c.Ok);
            return FailAssignment(
                turn,
                AssignmentFailure.AssignmentError,
                failed is null ? "pre-flight checks failed" : $"pre-flight check {failed.Name}: {failed.Detail}",
                preflight
            );
        }

        if (WindowRules.IsMissed(turn.Session, turn.DecisionContext)) return FailForMissedWindow(turn);
        if (turn.Session.Placement.IsOutdated) return LeaveOutdatedWorker(turn);
        turn.MarkWorkerReady();
        if (turn.Session.State == SessionState.Rollback) ResumeRollbackOnWorker(turn);
        else AdvanceSession(turn, ignoreRetryDelay: true);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Returns whether the run waits between steps, as for a lock or a retry, and so keeps an outdated worker from restarting.</summary>
    private static bool IsIdleOnOutdatedWorker(Session session) =>
        session is { State: SessionState.Executing, Run: null, Placement: { Kind: PlacementKind.Held, IsOutdated: true } }
        && !session.Steps.Any(step => step.AwaitsOpinion);

    private static SessionDecision LeaveOutdatedWorker(SessionTurn turn)
    {
        QueueForWorker(turn);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Records a failed assignment attempt. The session is queued again after a backoff, or gives up after the last attempt.</summary>
    private static SessionDecision FailAssignment(SessionTurn turn, AssignmentFailure reason, string detail, PreflightFrame? preflight)
    {
        var session = turn.Session;
        var placement = session.Placement;
        var attempts = session.AssignmentRetries + 1;
        var isLastAttempt = attempts >= turn.Options.AssignmentAttempts;
        var rollingBack = session.State == SessionState.Rollback;
        turn.EmitEvent(
            new SessionAssignmentFailed
            {
                To = isLastAttempt || rollingBack ? null : SessionState.Queued,
                WorkerId = placement.Worker!.Value,
                AssignmentId = placement.Assignment!.Value,
                Attempt = placement.Fence,
                Reason = reason,
                RetryCount = attempts,
                Checks = preflight?.Checks,
                NextTryAt = isLastAttempt ? null : turn.Now + turn.Options.GetAssignmentBackoff(attempts),
                GiveUpAt = isLastAttempt ? null : turn.Now + turn.Options.QueueTimeout,
                Detail = detail,
            }
        );
        if (isLastAttempt && reason == AssignmentFailure.AssignmentError)
            AbandonWorkerSearch(turn, SessionReason.PreflightFailed, $"{reason.ToWireName()}: {detail}");
        else if (isLastAttempt)
            AbandonWorkerSearch(turn, SessionReason.FailedAssignment, detail);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Handles the failure to find a worker. A pending rollback pauses for an operator; any other session fails.</summary>
    private static void AbandonWorkerSearch(SessionTurn turn, SessionReason reason, string detail)
    {
        if (turn.Session.State == SessionState.Rollback) PauseRollbackWithoutWorker(turn, detail);
        else turn.EmitEvent(new SessionFailed { To = SessionState.Failed, Reason = reason, Detail = detail });
    }
}
