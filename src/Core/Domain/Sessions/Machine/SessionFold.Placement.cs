using Cavra.Actors.Domain.Sessions.Events;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionFold
{
    private static Session Queued(Session session, SessionQueued e) => Leave(session, null) with
    {
        Placement = new() { Kind = PlacementKind.Seeking, Since = e.At, Deadline = e.GiveUpAt },
        AssignmentRetries = 0,
        Avoid = [],
    };

    private static Session Assigned(Session session, SessionAssigned e) => session with
    {
        Fence = e.Attempt,
        Placement = new()
        {
            Kind = PlacementKind.Offered,
            Worker = e.WorkerId,
            Assignment = e.AssignmentId,
            Fence = e.Attempt,
            Transport = e.TransportChannel,
            Since = e.At,
            Deadline = e.AckBy,
            StopsBetweenHosts = e.StopsBetweenHosts,
        },
    };

    private static Session AssignmentFailed(Session session, SessionAssignmentFailed e)
    {
        var next = Leave(session, e.Reason switch
        {
            AssignmentFailure.NoAck => "no_ack",
            AssignmentFailure.Refused => "refused",
            AssignmentFailure.AssignmentError => "assignment_error",
            _ => "worker_lost",
        });
        return next with
        {
            AssignmentRetries = e.RetryCount,
            Avoid = session.Avoid.Contains(e.WorkerId) ? session.Avoid : session.Avoid.Add(e.WorkerId),
            Placement = e.NextTryAt is null
                ? Placement.None
                : new() { Kind = PlacementKind.Seeking, Since = e.At, NextTryAt = e.NextTryAt, Deadline = e.GiveUpAt },
        };
    }

    /// <summary>Marks an offered assignment as held, because the worker has passed its pre-flight check.</summary>
    public static Session Hold(Session session, DateTimeOffset at) => session.Placement.Kind == PlacementKind.Offered
        ? session with { Placement = session.Placement with { Kind = PlacementKind.Held, HeldAt = at, Deadline = null } }
        : session;

    private static Session EndSearch(Session session) =>
        session.Placement.Kind is PlacementKind.Seeking or PlacementKind.Offered ? Leave(session, null) : session;

    private static Session Leave(Session session, string? failure) => session.Placement.Kind switch
    {
        PlacementKind.None => session,
        PlacementKind.Seeking => session with { Placement = Placement.None },
        _ => session with { Placement = Placement.None, Former = new(session.Placement, failure) },
    };

    private static Session Lost(Session session, WorkerLost e) =>
        e.Fenced ? Leave(session, e.IsPlanned() ? null : "worker_lost") : session with { Placement = session.Placement with { Lost = true } };

    private static Session Recovered(Session session, WorkerRecovered e)
    {
        var back = session.Placement.Assignment == e.AssignmentId && session.Placement.Lost
            ? session with { Placement = session.Placement with { Lost = false } }
            : session;
        if (e.Step is not { } step || e.Outcome is not { } outcome) return back;
        var key = new RunKey(e.AssignmentId, step, e.Attempt ?? 1, e.IsRollback);
        var told = e.ProcessesStopped ? LossWords.Stopped : LossWords.Told(outcome);
        // Replace the "outcome unknown" message so that the operator sees the reported outcome.
        var detail = LossWords.Says(back.Detail, LossWords.OfStep(step)) ? $"step {step}: {told}"
            : back.Detail == LossWords.OfRollback(step) ? $"the rollback of step {step}: {told}"
            : back.Detail;
        back = back with { Detail = detail, Orphans = back.Orphans.RemoveAll(o => o.Key == key) };
        return back.WithStep(step, s => e.IsRollback
            ? s with { RollbackOutcome = outcome, RollbackExitCode = e.ExitCode, Unsettled = null, Settled = s.Settled.Add(key) }
            : s with
            {
                Outcome = outcome,
                ExitCode = e.ExitCode,
                Detail = LossWords.Says(s.Detail, LossWords.Step) ? told : s.Detail,
                Hosts = StepHostFold.Recovered(s.Hosts, e.Hosts),
                Unsettled = null,
                Settled = s.Settled.Add(key),
            });
    }
}
