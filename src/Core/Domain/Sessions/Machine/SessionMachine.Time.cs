using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>Returns the session's earliest deadline, or null if it has none.</summary>
    public static Deadline? NextDeadline(Session session)
    {
        if (session.Ended) return null;
        var placement = session.Placement;
        if (session.Run is { } run) return new(run.Stop?.StopBy ?? run.ResultBy, OfWorker: true);
        return session.State switch
        {
            SessionState.WaitingForApproval => session.OpenApproval?.Request.ExpiresAt is { } expires ? new(expires, OfWorker: false) : null,
            SessionState.Paused => AnswerBy(session) is { } by ? new(by, OfWorker: false) : null,
            _ => placement.Kind switch
            {
                PlacementKind.Seeking => new(placement.NextTryAt ?? placement.Deadline!.Value, OfWorker: false) { Later = placement.Deadline },
                PlacementKind.Offered => new(placement.Deadline!.Value, OfWorker: true),
                PlacementKind.Held when session.TargetsWaitUntil is { } until => new(until, OfWorker: false),
                PlacementKind.Held when session.State == SessionState.Executing && RetryAt(session) is { } retry => new(retry, OfWorker: false),
                _ => null,
            },
        };
    }

    private static DateTimeOffset? RetryAt(Session session)
    {
        var next = NextStep(session);
        return next <= session.Steps.Length ? session.Steps[next - 1].RetryAt : null;
    }

    private static Decision QueueTime(SessionTurn turn)
    {
        if (turn.Session.Placement.Deadline > turn.Now) return SessionTurn.NoOp("not_due");
        if (turn.Session.TargetsWaitSince is not null && turn.Session.State == SessionState.Queued)
            turn.Emit(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = SessionReason.TimedOut,
                    Detail = $"timed out waiting for {string.Join(", ", SessionTargets.Of(turn.Session.Plan))}",
                }
            );
        else
            GiveUpSearch(turn, SessionReason.FailedAssignment, "no worker became available before the queue timeout");
        return turn.Done();
    }

    private static Decision AckTime(SessionTurn turn, DateTimeOffset? ackedAt)
    {
        if (ackedAt is { } acked)
        {
            return acked + turn.Options.PreflightTimeout > turn.Now
                ? SessionTurn.NoOp("not_due")
                : FailAssignment(turn, AssignmentFailure.AssignmentError, "timed out waiting for the pre-flight checks", null);
        }

        return turn.Session.Placement.Deadline > turn.Now
            ? SessionTurn.NoOp("not_due")
            : FailAssignment(turn, AssignmentFailure.NoAck, "timed out waiting for the worker to acknowledge the assignment", null);
    }

    private static Decision RunTime(SessionTurn turn)
    {
        var session = turn.Session;
        if (session.Run is { } run)
        {
            if ((run.Stop?.StopBy ?? run.ResultBy) > turn.Now)
                return SessionTurn.NoOp("not_due");
            LoseRun(
                turn,
                "unresponsive",
                run.Stop is null ? StepReason.Timeout : StepReason.Cancelled,
                run.Stop is null ? SessionReason.TimedOut : SessionReason.WorkerLost,
                LossEvidence.Silent
            );
            return turn.Done();
        }

        if (session.TargetsWaitSince is not null) return TargetsTime(turn);
        if (RetryAt(session) > turn.Now) return SessionTurn.NoOp("not_due");
        GoOn(turn);
        return turn.Done();
    }

    private static Decision RollbackTime(SessionTurn turn, DateTimeOffset? ackedAt)
    {
        if (turn.Session.Run is not null) return RunTime(turn);
        return turn.Session.Placement.Kind switch
        {
            PlacementKind.Seeking => QueueTime(turn),
            PlacementKind.Offered => AckTime(turn, ackedAt),
            _ => SessionTurn.NoOp("not_due"),
        };
    }
}

/// <summary>A time at which a session must check for timeouts.</summary>
/// <param name="At">The earliest time to check.</param>
/// <param name="OfWorker">
/// Whether a worker must meet the deadline. Such deadlines are extended after a server restart, because workers could not report during the
/// outage.
/// </param>
internal readonly record struct Deadline(DateTimeOffset At, bool OfWorker)
{
    /// <summary>While the session is waiting for a worker, the time at which the search times out.</summary>
    public DateTimeOffset? Later { get; init; }
}
