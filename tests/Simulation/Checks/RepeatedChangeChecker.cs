using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Simulation;

/// <summary>Invariant I10: a step or rollback whose record was lost runs again only after a person has continued the run.</summary>
internal sealed class RepeatedChangeChecker(SimulationContext run, SimulatedStore store)
{
    private readonly List<(SessionId Session, RunKey Key, PolicyDecided Dispatch)> _started = [];

    /// <summary>Returns whether the command was committed, but the database no longer has that commit.</summary>
    public bool IsLost(SessionId session, RunKey key) => run.GroundTruth.Dispatches.TryGetValue(key, out var dispatch) && IsLost(session, dispatch);

    public void OnStepStarted(string worker, SessionId session, RunKey key)
    {
        if (!run.GroundTruth.Dispatches.TryGetValue(key, out var dispatch)) return;
        var earlier = _started.FindAll(s => s.Session == session && s.Key.Step == key.Step && s.Key.IsRollback == key.IsRollback);
        _started.Add((session, key, dispatch));
        if (IsLost(session, dispatch)) return;
        foreach (var first in earlier)
        {
            // A lost rollback may be requested again under a new fence. A step attempt must never run twice, under any fence.
            var isSameAttempt = key.IsRollback ? first.Key == key : first.Key.Attempt == key.Attempt;
            if (IsLost(session, first.Dispatch)) CheckAsked(worker, store.FindSession(session)!, key, first.Dispatch);
            else if (isSameAttempt) run.ReportViolation("once", $"{worker} runs {key} a second time");
        }
    }

    private bool IsLost(SessionId session, PolicyDecided dispatch) =>
        store.FindSession(session)?.DecodedEvents.Exists(e => ReferenceEquals(e, dispatch)) != true;

    private void CheckAsked(string worker, SimulatedSessionRecord session, RunKey key, PolicyDecided lost)
    {
        var lostAt = lost.OccurredAt - run.GroundTruth.GetClockTolerance(run.Time.GetUtcNow());
        var afterWarning = session.DecodedEvents.SkipWhile(e => e is not SessionPaused { MayHaveContinued: true } || e.OccurredAt < lostAt);
        if (afterWarning.Any(e => e is SessionDirective { Directive: "retry" or "resume" or "rollback" }))
            run.RecordSituation(CoverageSituation.LostChangeRepeatedOnRequest);
        else
            run.ReportViolation("I10", $"{worker} runs {key} unasked, though it ran before the database lost commits");
    }
}
