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
internal sealed class OverdueChecker(RunContext run, SimulatedStore store, SimulatedTargets targets)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Allows for all recovery paths: a failed timer retries every second, a reminder fires once a minute, and an overdue session is woken
    /// 30 seconds later.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    /// <summary>A worker's full grace period after a server start, plus the time to notify its sessions.</summary>
    private static readonly TimeSpan LossKnown = TimeSpan.FromSeconds(75);
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(5);

    /// <summary>The time that a paused session has to release its targets. The release is retried until it succeeds.</summary>
    private static readonly TimeSpan Release = TimeSpan.FromSeconds(30);
    private readonly HashSet<string> _told = [];

    public async Task Watch()
    {
        while (!run.Over)
        {
            await run.Pause(Period);

            // Subtract the clock tolerance, because deadlines arrive later on a slow server clock.
            var now = run.Time.GetUtcNow();
            Look(now - run.Sight.ClockSlack(now));
        }
    }

    private void Look(DateTimeOffset now)
    {
        var well = Later(run.Sight.HostUpSince, run.Sight.StoreWellSince);
        if (!run.Sight.HostIsUp || run.Sight.IsSplit(now) || now - well < LossKnown) return;
        foreach (var session in store.Sessions)
            if (session.State is { Ended: false } state) Look(now, well, session, state);
        if (now - well < Patience) return;
        foreach (var (target, holder) in targets.Locks) Look(now, well, target, holder);
        foreach (var task in store.Approvals)
            if (task.State is ApprovalState.Pending or ApprovalState.Notified && task.Request.ExpiresAt + Patience < now)
                Broken("C04", $"approval {task.Request.ApprovalId} is open {(now - task.Request.ExpiresAt).TotalSeconds:0} s after its SLA");
    }

    private void Look(DateTimeOffset now, DateTimeOffset well, StoredSession session, Session state)
    {
        if (
            state.Run is { } running
            && run.Sight.Workers.TryGetValue(state.Placement.Worker!.Value.Value, out var worker)
            && worker.AwaySince is { } away
            && Later(away, Later(well, Began(session, running))) + LossKnown < now
        )
            Broken("7.3", $"session {session.Id} waits for {running.Key} though {worker.Name} has been away since {(now - away).TotalSeconds:0} s");
        if (now - well < Patience)
            return;
        if (SessionMachine.GetNextDeadline(state) is { } due && (due.QueueDeadline ?? due.At) + Patience < now)
            Broken("overdue", $"session {session.Id} {state.State} has slept past its deadline");
        if (SessionMachine.FindOpenQuestion(state)?.Question.TimeoutSeconds is { } seconds
            && session.Happened[^1].OccurredAt.AddSeconds(seconds) + Patience < now)
            Broken("overdue", $"session {session.Id} still asks what nobody answered in {seconds} s");

        // After a split brain, an activation may not know that its session was requeued until the worker search times out
        // (docs/internals/simulation.md). A session that waits for targets is not waiting for a worker.
        if (
            run.Sight.SplitUntil == default
            && state is { TargetsWaitSince: null, Placement: { Kind: PlacementKind.Seeking } seeking }
            && Idle < now - Later(run.Sight.CalmSince, Later(well, Later(seeking.Since, seeking.NextTryAt ?? seeking.Since)))
            && store.Workers.Any(w => HasRoom(now, w))
        )
            Broken("progress", $"session {session.Id} waits for a worker though one has had room for {Idle.TotalMinutes} min");
    }

    /// <summary>Checks that a session that paused while the cluster was healthy has released the targets that it has not acted on.</summary>
    private void Look(DateTimeOffset now, DateTimeOffset well, string target, SessionId holder)
    {
        if (
            store.Find(holder) is { State.State: SessionState.Paused } session
            && session.Happened[^1].OccurredAt is var since
            && since > well
            && since + Release < now
            && !session.ActedOn().Contains(target)
        )
            Broken("targets", $"session {holder} is paused and keeps {target}, on which it has done nothing");
    }

    private bool HasRoom(DateTimeOffset now, WorkerRecord worker) =>
        worker is { Registered: true, State: WorkerState.Idle }
        && worker.UpdatedAt + Idle < now
        && worker.LastUnhealthyAt + Idle < now is not false
        && store.Sessions.Where(s => s.State is { Ended: false, Placement: { HasWorker: true } p } && p.Worker == worker.WorkerId).ToArray()
            is var held
        && held.All(s =>
            s.State is { State: SessionState.WaitingForApproval or SessionState.Paused, Placement.Kind: PlacementKind.Held }
            && s.Happened[^1].OccurredAt + Idle < now
        );

    private static DateTimeOffset Began(StoredSession session, Run running) =>
        session.Happened.OfType<PolicyDecided>().Last(e => e.AssignmentId == running.Key.Assignment).OccurredAt;

    private void Broken(string rule, string what)
    {
        // Report each violation once, because every later poll would find it again.
        if (_told.Add(what[..Math.Min(24, what.Length)])) run.Violated(rule, string.Create(CultureInfo.InvariantCulture, $"{what}"));
    }

    private static DateTimeOffset Later(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}
