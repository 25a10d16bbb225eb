using System.Runtime.CompilerServices;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Simulates a server with the real grains, workers, users and faults, all derived from one seed. Faults are injected for a period, after
/// which every session must finish.
/// </summary>
internal sealed class SimulatedCluster
{
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromHours(3);
    private const long MaxSteps = 2_000_000;
    private readonly SimulationContext _run;
    private readonly SimulatedStore _store;
    private readonly StoreFaultInjector _storeFaults;
    private readonly SimulatedTargetStore _targets;
    private readonly SimulatedCavraServer _server;
    private readonly SimulatedStandby _standby;
    private readonly SimulatedAdmin _admin;
    private readonly SimulatedWorker[] _workers;
    private readonly int[] _tickets;
    private readonly TimeSpan _faultPeriod;

    private SimulatedCluster(SimulationContext run)
    {
        _run = run;
        _storeFaults = new StoreFaultInjector(run);
        if (run.HasGrants) run.Grants = new(run, _storeFaults);
        _targets = new SimulatedTargetStore(_storeFaults);
        _store = new SimulatedStore(_storeFaults, new CommitInvariantChecker(run), _targets);
        var reminders = new SimulatedReminderStore(_storeFaults);
        _server = new SimulatedCavraServer(run, _store, _targets, reminders);
        _standby = new SimulatedStandby(run, _storeFaults, _store, reminders, _server);
        _storeFaults.CrashServer = _server.Crash;
        _admin = new SimulatedAdmin(run, _server, _store);
        _store.EventChecker = new EventConsistencyChecker(run, _store);
        var executions = new StepExecutionChecker(run, _store);
        var receipts = new FrameReceiptChecker(run, _store);
        var remoteServer = new SimulatedSqlServer(run, _store);
        var capacities = Enumerable.Range(1, run.SetupRandom.NextInt(1, 3)).Select(_ => run.SetupRandom.NextInt(1, 3)).ToArray();
        _workers =
        [
            .. capacities
                .Take(run.Scope.Workers)
                .Select(
                    (capacity, index) =>
                        new SimulatedWorker(
                            run,
                            _server,
                            executions,
                            receipts,
                            remoteServer,
                            $"worker-{index + 1}",
                            capacity,
                            run.GetRandom($"worker-{index + 1} aside").NextInt(0, 2)
                        )
                ),
        ];
        foreach (var worker in _workers)
            run.GroundTruth.Workers[worker.Name] = worker;
        _tickets = [.. Enumerable.Range(1, run.SetupRandom.NextInt(2, 5)).Where(n => run.Scope.Tickets?.Contains(n) != false)];
        _faultPeriod = run.SetupRandom.NextSeconds(30, 300);
        if (run.Scope.CalmAfter < _faultPeriod) _faultPeriod = run.Scope.CalmAfter.Value;
    }

    /// <summary>Runs the simulation for a seed, optionally limited to a scope.</summary>
    public static SimulationResult RunSeed(int seed, SimulationScope? scope = null, Func<string, string, string?>? violationInjector = null)
    {
        using var run = new SimulationContext(seed, scope ?? SimulationScope.Full) { ViolationInjector = violationInjector };
        var cluster = new SimulatedCluster(run);
        try
        {
            run.Executor.RunToCompletion(cluster.RunScenarioAsync, MaxSteps);
        }
        catch (Exception e)
        {
            run.ReportViolation("run", $"{e.GetType().Name}: {e.Message}");
        }

        run.HasEnded = true;
        return new()
        {
            Seed = seed,
            Scope = run.Scope,
            Digest = run.Timeline.GetDigest(),
            Steps = run.Executor.StepCount,
            VirtualTime = run.Elapsed,
            Sessions = cluster._store.Sessions.Count(),
            Tickets = [.. cluster._tickets],
            Workers = cluster._workers.Length,
            CalmAfter = cluster._faultPeriod,
            Situations = run.Situations,
            Violations = [.. run.Violations],
            InjectedFaults = [.. run.InjectedFaults],
            Timeline = run.Timeline.Lines,
        };
    }

    private async Task RunScenarioAsync()
    {
        await _server.StartAsync();
        foreach (var worker in _workers) _ = worker.StartAsync();
        _ = new LivenessChecker(_run, _store, _targets).PollUntilRunEndsAsync();
        var faultLoop = InjectFaultsAsync();
        var tickets = _tickets.Select(number => new SimulatedTicket(_run, _server, _store, number).SimulateLifecycleAsync()).ToArray();
        await _run.DelayAsync(_faultPeriod);
        (_run.FaultsStopped, _run.GroundTruth.FaultFreeSince) = (true, _run.Time.GetUtcNow());
        _run.AddTimelineEntry("run", "calm from here on");
        _server.EndSplitBrain();
        await faultLoop;
        _run.WallClock.ResetOffset();
        foreach (var worker in _workers) await RestoreWorkerAsync(worker);
        await Task.WhenAny(Task.WhenAll(tickets), _run.DelayAsync(SettleTimeout));
        foreach (var active in _store.Sessions.Where(s => s.Row.IsActive))
            _run.ReportViolation("ends", $"session {active.Id} is still {active.Row.State} {SettleTimeout.TotalHours} h after the last fault");
        foreach (var ticket in tickets)
            if (ticket is { IsFaulted: true, Exception: { } error }) _run.ReportViolation("run", error.GetBaseException().ToString());
        await _run.DelayAsync(TimeSpan.FromMinutes(3));
        await CheckFinalStateAsync();
    }

    private static async Task RestoreWorkerAsync(SimulatedWorker worker)
    {
        worker.IsCutOff = false;
        if (!worker.IsAlive) _ = worker.StartAsync();
        await Task.CompletedTask;
    }

    /// <summary>Injects random faults at random intervals until the fault period ends.</summary>
    private async Task InjectFaultsAsync()
    {
        var plan = _run.Plan;
        var random = _run.GetRandom("trouble");
        while (!_run.FaultsStopped)
        {
            await _run.DelayAsync(random.NextSeconds(0.5, 10));
            if (_run.ShouldInjectFault(plan.Outage)) StartStoreOutage();
            if (_run.ShouldInjectFault(plan.Overload)) _storeFaults.StartOverload(_run.NextFaultDuration(plan.Overload, 30, 180));
            if (_run.ShouldInjectFault(plan.Failover)) _ = _standby.LagAndTakeOverAsync();
            if (_run.ShouldInjectFault(plan.HostCrash)) _server.Crash();
            if (_run.ShouldInjectFault(plan.WorkerCrash)) _ = KillAndRestartWorkerAsync(PickWorker(plan.WorkerCrash));
            if (_run.ShouldInjectFault(plan.WorkerStop)) _ = StopAndRestartWorkerAsync(PickWorker(plan.WorkerStop));
            if (_run.ShouldInjectFault(plan.Freeze)) _ = FreezeWorkerAsync(PickWorker(plan.Freeze));
            if (_run.ShouldInjectFault(plan.Partition)) _ = PartitionWorkerAsync(PickWorker(plan.Partition));
            if (_run.ShouldInjectFault(plan.Cut)) PickWorker(plan.Cut).BreakConnection();
            if (_run.ShouldInjectFault(plan.Split)) _ = _server.SimulateSplitBrainAsync();
            if (_run.ShouldInjectFault(plan.Backout)) _ = _admin.BackOutAllSessionsAsync();
            if (_run.ShouldInjectFault(plan.Restrict)) _ = _run.Configuration!.RestrictForAWhileAsync();
            if (_run.ShouldInjectFault(plan.ClockStep)) StepClock();
            if (_run.ShouldInjectFault(plan.Starved)) _run.WallClock.StarveTimers(_run.NextFaultDuration(plan.Starved, 0.1, 5));
            if (_run.ShouldInjectFault(plan.Drain)) _ = DrainAndUndrainWorkerAsync(PickWorker(plan.Drain));
        }
    }

    private SimulatedWorker PickWorker(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "") =>
        _run.GetRandom(fault[(fault.LastIndexOf('.') + 1)..]).PickOne<SimulatedWorker>(_workers);

    private void StartStoreOutage()
    {
        if (_store.Sessions.Any(s => s.Row.IsActive)) _run.RecordSituation(CoverageSituation.Outage);
        _storeFaults.StartOutage(_run.NextFaultDuration(_run.Plan.Outage, 1, 40));
    }

    private void StepClock()
    {
        var step = _run.WallClock.StepRandomly();
        if (step >= TimeSpan.FromSeconds(1) && _store.Sessions.Any(s => s.State?.Run is not null))
            _run.RecordSituation(CoverageSituation.ClockForwardInStep);
        if (step <= TimeSpan.FromSeconds(-1) && _store.Sessions.Any(s => s.State?.OpenApproval is not null))
            _run.RecordSituation(CoverageSituation.ClockBackWhileWaiting);
    }

    private async Task KillAndRestartWorkerAsync(SimulatedWorker worker)
    {
        if (!worker.IsAlive) return;
        worker.Kill();
        await _run.DelayAsync(_run.NextFaultDuration(_run.Plan.WorkerCrash, 0.5, 60));
        if (!worker.IsAlive) await worker.StartAsync();
    }

    /// <summary>
    /// Sends SIGTERM to a worker and restarts it later. A worker that is allowed to exit must have no command in progress (B09).
    /// </summary>
    private async Task StopAndRestartWorkerAsync(SimulatedWorker worker)
    {
        if (!worker.IsAlive) return;
        var exitedCleanly = await worker.TryShutDownGracefullyAsync();
        if (exitedCleanly)
        {
            var isSplitBrain = _run.GroundTruth.IsSplitBrain(_run.Time.GetUtcNow());
            foreach (var session in _store.Sessions.Where(s => s.State is { Run: not null, Placement.Worker: { } w } && w == worker.Id))
                if (!isSplitBrain) _run.ReportViolation("B09", $"{worker.Name} was let go while session {session.Id} has a command there");
        }

        worker.Kill();
        if (exitedCleanly && _run.GetRandom("data folders").NextBool(0.2)) worker.DiscardJournal();
        await _run.DelayAsync(_run.NextFaultDuration(_run.Plan.WorkerStop, 0.5, 120));
        if (!worker.IsAlive) await worker.StartAsync();
    }

    private Task FreezeWorkerAsync(SimulatedWorker worker) => worker.FreezeProcessAsync(_run.NextFaultDuration(_run.Plan.Freeze, 2, 120));

    private async Task PartitionWorkerAsync(SimulatedWorker worker)
    {
        if (worker.IsCutOff) return;
        _run.RecordSituation(CoverageSituation.Partitioned);
        _run.AddTimelineEntry(worker.Name, "cut off");
        worker.IsCutOff = true;
        await _run.DelayAsync(_run.NextFaultDuration(_run.Plan.Partition, 1, 90));
        worker.IsCutOff = false;
        _run.AddTimelineEntry(worker.Name, "reached again");
    }

    private async Task DrainAndUndrainWorkerAsync(SimulatedWorker worker)
    {
        var admin = new Actor { Subject = "adam", Tenant = new TenantId("demo"), Roles = ["admin"] };
        if (!await TryCallWorkerAsync(w => w.DrainAsync(admin, "maintenance"))) return;
        _run.RecordSituation(CoverageSituation.Drained);
        await _run.DelayAsync(_run.NextFaultDuration(_run.Plan.Drain, 5, 120));
        while (!_run.HasEnded && !await TryCallWorkerAsync(w => w.StopDrainingAsync(admin, "done"))) await _run.DelayAsync(TimeSpan.FromSeconds(2));

        async Task<bool> TryCallWorkerAsync(Func<IAgentWorker, Task<WorkerReply>> call)
        {
            try
            {
                var reply = await call(_server.Grains.GetGrain<IAgentWorker>(worker.Name));
                _run.AddTimelineEntry(worker.Name, $"drain or undrain: {reply.Refusal?.Code ?? "ok"}");
                return reply.Refusal?.Code != "unavailable";
            }
            catch (Exception e)
            {
                _run.AddTimelineEntry(worker.Name, $"drain or undrain: {e.GetType().Name}");
                return false;
            }
        }
    }

    /// <summary>
    /// Maps a worker's view to its stored state. The assigned and executing states are derived from occupied slots and are stored as idle.
    /// </summary>
    private static WorkerState ToStoredState(WorkerView view) =>
        view.State is WorkerState.Assigned or WorkerState.Executing ? WorkerState.Idle : view.State;

    /// <summary>Checks after the run that in-memory state matches the store, and that no assignment or approval is left open.</summary>
    private async Task CheckFinalStateAsync()
    {
        await _admin.CheckFlagMatchesStoreAsync();
        foreach (var stored in _store.Sessions.ToArray())
        {
            var view = await _server.Grains.GetGrain<IExecutionSession>(stored.Id.Value).GetViewAsync();

            // After a split brain, the last writer may be gone. The other server notices only when it writes, and an ended session never
            // writes again.
            if (_run.GroundTruth.SplitUntil > default(DateTimeOffset) && stored.State!.Ended && view?.LastEventSeq < stored.LastSeq) continue;
            if (view is not null && !_run.Model.HasStopped) _run.Model.OnSessionRead(view);
            if (view?.State != stored.State!.State || view.LastEventSeq != stored.LastSeq)
                _run.ReportViolation(
                    "memory",
                    $"session {stored.Id} is {view?.State} at {view?.LastEventSeq} in memory, {stored.State.State} at {stored.LastSeq} in the store"
                );
        }

        foreach (var open in _store.Approvals.Where(a => a.State is ApprovalState.Pending or ApprovalState.Notified))
            if (_store.FindSession(open.Request.Session) is { Row.IsActive: false })
                _run.ReportViolation("left", $"approval {open.Request.ApprovalId} is open though its session has ended");
        foreach (var worker in _workers)
        {
            var view = await _server.Grains.GetGrain<IAgentWorker>(worker.Name).GetWorkerViewAsync();
            if (_run.GroundTruth.SplitUntil == default && view is not null && _store.FindWorker(worker.Id) is { } row
                && ToStoredState(view) != row.State)
                _run.ReportViolation("memory", $"{worker.Name} is {view.State} in memory, {row.State} in the store");
            foreach (var held in view?.Assignments ?? [])
                if (_store.FindSession(held.SessionId) is not { Row.IsActive: true })
                    _run.ReportViolation("left", $"the orchestrator still keeps a place for {held.AssignmentId} at {worker.Name}, whose session has ended");
            foreach (var held in worker.HeldAssignments)
                if (_store.FindSession(held.SessionId) is not { Row.IsActive: true })
                    _run.ReportViolation("left", $"{worker.Name} still holds {held.AssignmentId}, whose session has ended");
        }
    }
}
