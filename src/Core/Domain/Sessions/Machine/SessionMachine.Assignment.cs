using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>Queues the session for a worker. A session that is rolling back stays in the rollback state.</summary>
    private static void Seek(SessionTurn turn, string? detail = null) => turn.Emit(new SessionQueued
    {
        Detail = detail,
        To = turn.Session.State == SessionState.Rollback ? null : SessionState.Queued,
        GiveUpAt = turn.Now + turn.Options.QueueTimeout,
    });

    private static Decision Assign(SessionTurn turn, SessionInput.Offered offer)
    {
        var session = turn.Session;
        if (session.Placement.NextTryAt > turn.Now) return SessionTurn.NoOp("too_early");
        var fence = session.Fence + 1;
        turn.Emit(new SessionAssigned
        {
            To = session.State == SessionState.Queued ? SessionState.AssigningWorker : null,
            WorkerId = offer.Worker,
            AssignmentId = AssignmentId.For(session.Id, fence),
            Attempt = fence,
            TransportChannel = offer.Transport,
            AckBy = turn.Now + turn.Options.AckTimeout,
            StopsBetweenHosts = offer.StopsBetweenHosts,
        });
        return turn.Done();
    }

    private static Decision Acked(SessionTurn turn, AssignmentAckFrame ack) => ack.Accepted
        ? turn.Done()
        : FailAssignment(turn, AssignmentFailure.Refused, ack.Reason ?? "the worker declined the assignment", null);

    private static Decision Preflight(SessionTurn turn, PreflightFrame preflight)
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

        turn.WorkerReady();
        if (turn.Session.State == SessionState.Rollback) RunRollback(turn);
        else GoOn(turn, dueNow: true);
        return turn.Done();
    }

    /// <summary>Records a failed assignment attempt. The session is queued again after a backoff, or gives up after the last attempt.</summary>
    private static Decision FailAssignment(SessionTurn turn, AssignmentFailure reason, string detail, PreflightFrame? preflight)
    {
        var session = turn.Session;
        var placement = session.Placement;
        var used = session.AssignmentRetries + 1;
        var last = used >= turn.Options.AssignmentAttempts;
        var rollingBack = session.State == SessionState.Rollback;
        turn.Emit(
            new SessionAssignmentFailed
            {
                To = last || rollingBack ? null : SessionState.Queued,
                WorkerId = placement.Worker!.Value,
                AssignmentId = placement.Assignment!.Value,
                Attempt = placement.Fence,
                Reason = reason,
                RetryCount = used,
                Checks = preflight?.Checks,
                NextTryAt = last ? null : turn.Now + turn.Options.Backoff(used),
                GiveUpAt = last ? null : turn.Now + turn.Options.QueueTimeout,
                Detail = detail,
            }
        );
        if (last && reason == AssignmentFailure.AssignmentError)
            GiveUpSearch(turn, SessionReason.PreflightFailed, $"{reason.WireName()}: {detail}");
        else if (last)
            GiveUpSearch(turn, SessionReason.FailedAssignment, detail);
        return turn.Done();
    }

    /// <summary>Handles the failure to find a worker. A pending rollback pauses for an operator; any other session fails.</summary>
    private static void GiveUpSearch(SessionTurn turn, SessionReason reason, string detail)
    {
        if (turn.Session.State == SessionState.Rollback) AbandonRollback(turn, detail);
        else turn.Emit(new SessionFailed { To = SessionState.Failed, Reason = reason, Detail = detail });
    }
}
