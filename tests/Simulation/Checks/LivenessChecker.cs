using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Liveness checker that polls every few seconds for overdue work. It uses generous timeouts and applies only after the server and the
/// store have been healthy for long enough.
/// </summary>
internal sealed class LivenessChecker(SimulationContext run, SimulatedStore store, SimulatedTargetStore targets)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Allows for all recovery paths: a failed timer retries every second, a reminder fires once a minute, and an overdue session is woken
    /// 30 seconds later.
    /// </summary>
    private static readonly TimeSpan OverdueTimeout = TimeSpan.FromSeconds(120);

    /// <summary>A worker's full grace period after a server start, plus the time to notify its sessions.</summary>
    private static readonly TimeSpan LossDetectionTimeout = TimeSpan.FromSeconds(75);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The time that a paused session has to release its targets. The release is retried until it succeeds.</summary>
    private static readonly TimeSpan TargetReleaseTimeout = TimeSpan.FromSeconds(30);
    private readonly HashSet<string> _reported = [];

    public async Task PollUntilRunEndsAsync()
    {
        while (!run.HasEnded)
        {
            await run.DelayAsync(PollInterval);

            // Subtract the clock tolerance, because deadlines arrive later on a slow server clock.
            var now = run.Time.GetUtcNow();
            CheckAll(now - run.GroundTruth.GetClockTolerance(now));
        }
    }

    private void CheckAll(DateTimeOffset now)
    {
        var healthySince = GetLaterTime(run.GroundTruth.ServerUpSince, run.GroundTruth.StoreHealthySince);
        foreach (var session in store.Sessions) CheckLocksHeld(session);
        if (!run.GroundTruth.IsServerUp || run.GroundTruth.IsSplitBrain(now) || now - healthySince < LossDetectionTimeout) return;
        foreach (var session in store.Sessions)
            if (session.State is { Ended: false } state) CheckSessionProgress(now, healthySince, session, state);
        if (now - healthySince < OverdueTimeout) return;
        foreach (var (target, holder) in targets.Locks) CheckTargetReleased(now, healthySince, target, holder);
        foreach (var task in store.Approvals)
            if (task.State is ApprovalState.Pending or ApprovalState.Notified && task.Request.ExpiresAt + OverdueTimeout < now)
                ReportViolation("C04", $"approval {task.Request.ApprovalId} is open {(now - task.Request.ExpiresAt).TotalSeconds:0} s after its SLA");
    }

    /// <summary>Hazard B08: even in a split brain, a session that relies on its locks has their rows.</summary>
    private void CheckLocksHeld(SimulatedSessionRecord session)
    {
        if (session.State is not { Ended: false, HoldsTargets: true }) return;
        foreach (var target in session.LockedTargets.Where(target => targets.Locks.GetValueOrDefault(target) != session.Id))
            ReportViolation("B08", $"session {session.Id} relies on {target} without its lock");
    }

    private void CheckSessionProgress(DateTimeOffset now, DateTimeOffset healthySince, SimulatedSessionRecord session, Session state)
    {
        if (
            state.Run is { } running
            && run.GroundTruth.Workers.TryGetValue(state.Placement.Worker!.Value.Value, out var worker)
            && worker.UnreachableSince is { } awaySince
            && GetLaterTime(awaySince, GetLaterTime(healthySince, GetDispatchTime(session, running))) + LossDetectionTimeout < now
            // A new activation grants the worker the same grace period as a server start.
            && store.GetLastConflictTime(worker.Id) + LossDetectionTimeout < now
        )
            ReportViolation("7.3", $"session {session.Id} waits for {running.Key} though {worker.Name} has been away since {(now - awaySince).TotalSeconds:0} s");
        if (now - healthySince < OverdueTimeout)
            return;
        // Acknowledgements are not stored, so a reloaded session repeats its offer, and the preflight timeout starts again.
        var reofferedAt = state.Placement.Kind == PlacementKind.Offered ? session.LastForcedReloadAt : default;
        if (DeadlineRules.GetNextDeadline(state) is { } due && GetLaterTime(due.QueueDeadline ?? due.At, reofferedAt) + OverdueTimeout < now)
            ReportViolation("overdue", $"session {session.Id} {state.State} has slept past its deadline");
        if (QuestionTracker.FindOpenQuestion(state)?.Question.TimeoutSeconds is { } seconds
            && session.DecodedEvents[^1].OccurredAt.AddSeconds(seconds) + OverdueTimeout < now)
            ReportViolation("overdue", $"session {session.Id} still asks what nobody answered in {seconds} s");

        // After a split brain, an activation may not know that its session was requeued until the worker search times out
        // (docs/internals/simulation.md). A session that waits for targets is not waiting for a worker.
        if (
            run.GroundTruth.SplitUntil == default
            && state is { TargetsWaitSince: null, Placement: { Kind: PlacementKind.Seeking } seeking }
            && IdleTimeout < now - GetLaterTime(
                run.GroundTruth.FaultFreeSince, GetLaterTime(healthySince, GetLaterTime(seeking.Since, seeking.NextTryAt ?? seeking.Since)))
            && store.Workers.Any(w => HasIdleCapacity(now, w))
        )
            ReportViolation("progress", $"session {session.Id} waits for a worker though one has had room for {IdleTimeout.TotalMinutes} min");
    }

    /// <summary>Checks that a session that paused while the cluster was healthy has released the targets that it has not acted on.</summary>
    private void CheckTargetReleased(DateTimeOffset now, DateTimeOffset healthySince, string target, SessionId holder)
    {
        if (
            store.FindSession(holder) is { State.State: SessionState.Paused } session
            && session.DecodedEvents[^1].OccurredAt is var since
            && since > healthySince
            && since + TargetReleaseTimeout < now
            && !session.GetAffectedTargets().Contains(target)
        )
            ReportViolation("targets", $"session {holder} is paused and keeps {target}, on which it has done nothing");
    }

    private bool HasIdleCapacity(DateTimeOffset now, WorkerRecord worker) =>
        worker is { Registered: true, State: WorkerState.Idle }
        && worker.UpdatedAt + IdleTimeout < now
        && worker.LastUnhealthyAt + IdleTimeout < now is not false
        && store.Sessions.Where(s => s.State is { Ended: false, Placement: { HasWorker: true } p } && p.Worker == worker.WorkerId).ToArray()
            is var assigned
        && assigned.All(s =>
            s.State is { State: SessionState.WaitingForApproval or SessionState.Paused, Placement.Kind: PlacementKind.Held }
            && s.DecodedEvents[^1].OccurredAt + IdleTimeout < now
        );

    private static DateTimeOffset GetDispatchTime(SimulatedSessionRecord session, Run running) =>
        session.DecodedEvents.OfType<PolicyDecided>().Last(e => e.AssignmentId == running.Key.Assignment).OccurredAt;

    private void ReportViolation(string rule, string description)
    {
        // Report each violation once, because every later poll would find it again.
        if (_reported.Add(description[..Math.Min(24, description.Length)]))
            run.ReportViolation(rule, string.Create(CultureInfo.InvariantCulture, $"{description}"));
    }

    private static DateTimeOffset GetLaterTime(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}
