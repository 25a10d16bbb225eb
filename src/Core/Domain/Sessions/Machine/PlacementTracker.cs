using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.Placement"/> and fencing token, from the search for a worker until its release.</summary>
internal sealed class PlacementTracker(SessionTurn turn)
{
    /// <summary>Queues the session for a worker. A session that is rolling back stays in the rollback state.</summary>
    public void QueueForWorker(string? detail = null) => turn.EmitEvent(new SessionQueued
    {
        Detail = detail ?? (turn.Session.Placement is { IsOutdated: true, Worker: var worker } ? $"worker {worker} runs another release" : null),
        To = turn.Session.State == SessionState.Rollback ? null : SessionState.Queued,
        GiveUpAt = turn.Now + turn.Options.QueueTimeout,
    });

    public SessionDecision HandleOffer(SessionInput.WorkerOffered offer)
    {
        var session = turn.Session;
        if (session.Placement.NextTryAt > turn.Now) return SessionTurn.CreateNoOp("too_early");
        if (!offer.IsSimulated && SampleRunRules.FindObjection(session) is { } objection)
        {
            AbandonSearch(SessionReason.FailedAssignment, objection);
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
            WorkerRelease = session.HasPreviews() ? offer.Release : null,
        });
        return turn.ToAcceptedDecision();
    }

    /// <summary>Returns whether the run waits between steps, as for a lock or a retry, and so keeps an outdated worker from restarting.</summary>
    public static bool IsIdleOnOutdatedWorker(Session session) =>
        session is { State: SessionState.Executing, Run: null, Placement: { Kind: PlacementKind.Held, IsOutdated: true } }
        && !session.Steps.Any(step => step.AwaitsOpinion);

    public SessionDecision LeaveOutdatedWorker()
    {
        QueueForWorker();
        return turn.ToAcceptedDecision();
    }

    /// <summary>Records a failed assignment attempt. The session is queued again after a backoff, or gives up after the last attempt.</summary>
    public SessionDecision FailAssignment(AssignmentFailure reason, string detail, PreflightFrame? preflight)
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
            AbandonSearch(SessionReason.PreflightFailed, $"{reason.ToWireName()}: {detail}");
        else if (isLastAttempt)
            AbandonSearch(SessionReason.FailedAssignment, detail);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Handles the failure to find a worker. A pending rollback pauses for an operator; any other session fails.</summary>
    private void AbandonSearch(SessionReason reason, string detail)
    {
        if (turn.Session.State == SessionState.Rollback) PauseRollbackWithoutWorker(detail);
        else turn.EmitEvent(new SessionFailed { To = SessionState.Failed, Reason = reason, Detail = detail });
    }

    public void QueueForMove(WorkerMove move) => turn.EmitEvent(new SessionQueued
    {
        To = SessionState.Queued,
        GiveUpAt = turn.Now + turn.Options.QueueTimeout,
        Move = move,
        Detail = move switch
        {
            { Candidates: [] } => $"continuing on a worker in network segment {move.Segment}",
            { Expected: [_, ..], Candidates: [var known] } => $"continuing on worker {known}",
            _ => $"worker {move.From} cannot reach {PauseMessages.FormatNameList([.. move.Unreached])}; trying another worker",
        },
    });

    public SessionDecision CheckQueueTimeout()
    {
        if (turn.Session.Placement.Deadline > turn.Now) return SessionTurn.CreateNoOp("not_due");
        if (turn.Session.TargetsWaitSince is not null && turn.Session.State == SessionState.Queued)
            turn.EmitEvent(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = SessionReason.TimedOut,
                    Detail = $"timed out waiting for {string.Join(", ", SessionTargetRules.GetAllLocks(turn.Session))}",
                }
            );
        else
            AbandonSearch(SessionReason.FailedAssignment, "no worker became available before the queue timeout");
        return turn.ToAcceptedDecision();
    }

    public SessionDecision CheckAssignmentTimeout(DateTimeOffset? ackedAt)
    {
        if (ackedAt is { } acked)
        {
            return acked + turn.Options.PreflightTimeout > turn.Now
                ? SessionTurn.CreateNoOp("not_due")
                : FailAssignment(AssignmentFailure.AssignmentError, "timed out waiting for the pre-flight checks", null);
        }

        return turn.Session.Placement.Deadline > turn.Now
            ? SessionTurn.CreateNoOp("not_due")
            : FailAssignment(AssignmentFailure.NoAck, "timed out waiting for the worker to acknowledge the assignment", null);
    }

    public SessionDecision HandleReconnect(SessionInput.WorkerReconnected reconnect)
    {
        // A worker keeps its assignments while it is upgraded.
        var session = turn.Session;
        var newRelease = reconnect.Release != session.Placement.Release && session.HasPreviews() ? reconnect.Release : null;
        if (!session.Placement.Lost && newRelease is null) return turn.ToAcceptedDecision();
        turn.EmitEvent(new WorkerRecovered { WorkerId = reconnect.Worker, AssignmentId = reconnect.Assignment, WorkerRelease = newRelease });
        return turn.ToAcceptedDecision();
    }

    /// <summary>
    /// Releases the worker of a session that is waiting for a person. A worker that is shutting down keeps the assignment for when it
    /// returns. A slot that another session needs is released permanently.
    /// </summary>
    public SessionDecision HandleReleaseRequest(SessionInput.WorkerReleaseRequested request)
    {
        if (request.IsStopping && turn.Session.Placement.Lost) return SessionTurn.CreateNoOp("duplicate");
        turn.EmitEvent(
            new WorkerLost
            {
                WorkerId = request.Worker,
                AssignmentId = request.Assignment,
                Reason = request.IsStopping ? WorkerLost.StoppedReason : WorkerLost.ReleasedReason,
                Fenced = !request.IsStopping,
            }
        );
        return turn.ToAcceptedDecision();
    }

    /// <summary>Pauses for an operator when no worker is available for the rollback.</summary>
    private void PauseRollbackWithoutWorker(string detail) =>
        turn.EmitEvent(
            new SessionPaused
            {
                To = SessionState.Paused,
                Reason = SessionReason.RollbackFailed,
                Detail = "no worker is available for the rollback: " + detail,
            }
        );
}
