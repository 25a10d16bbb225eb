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
    private static readonly TimeSpan CalmLimit = TimeSpan.FromHours(3);
    private const long MostSteps = 2_000_000;
    private readonly RunContext _run;
    private readonly SimulatedStore _store;
    private readonly StoreWeather _weather;
    private readonly SimulatedTargets _targets;
    private readonly SimulatedHost _host;
    private readonly SimulatedAdmin _admin;
    private readonly SimulatedWorker[] _workers;
    private readonly int[] _tickets;
    private readonly TimeSpan _calmAfter;

    private SimulatedCluster(RunContext run)
    {
        _run = run;
        _weather = new StoreWeather(run);
        _store = new SimulatedStore(_weather, new HistoryChecker(run));
        _targets = new SimulatedTargets(_weather);
        _host = new SimulatedHost(run, _store, _targets, new SimulatedReminders(_weather));
        _weather.CrashHost = _host.Crash;
        _admin = new SimulatedAdmin(run, _host, _store);
        _store.Rules = new EventRules(run, _store);
        var executions = new ExecutionChecker(run, _store);
        var receipts = new ReceiptChecker(run, _store);
        var server = new SimulatedServer(run, _store);
        var rooms = Enumerable.Range(1, run.Dice.Between(1, 3)).Select(_ => run.Dice.Between(1, 3)).ToArray();
        _workers =
        [
            .. rooms
                .Take(run.Scope.Workers)
                .Select(
                    (room, at) =>
                        new SimulatedWorker(
                            run,
                            _host,
                            executions,
                            receipts,
                            server,
                            $"worker-{at + 1}",
                            room,
                            run.DiceOf($"worker-{at + 1} aside").Between(0, 2)
                        )
                ),
        ];
        foreach (var worker in _workers)
            run.Sight.Workers[worker.Name] = worker;
        _tickets = [.. Enumerable.Range(1, run.Dice.Between(2, 5)).Where(n => run.Scope.Tickets?.Contains(n) != false)];
        _calmAfter = run.Dice.Seconds(30, 300);
        if (run.Scope.CalmAfter < _calmAfter) _calmAfter = run.Scope.CalmAfter.Value;
    }

    /// <summary>Runs the simulation for a seed, optionally limited to a scope.</summary>
    public static RunResult Run(int seed, RunScope? scope = null, Func<string, string, string?>? objector = null)
    {
        using var run = new RunContext(seed, scope ?? RunScope.Whole) { Objector = objector };
        var cluster = new SimulatedCluster(run);
        try
        {
            run.Executor.Run(cluster.Live, MostSteps);
        }
        catch (Exception e)
        {
            run.Violated("run", $"{e.GetType().Name}: {e.Message}");
        }

        run.Over = true;
        return new()
        {
            Seed = seed,
            Scope = run.Scope,
            Digest = run.Timeline.Digest(),
            Steps = run.Executor.Steps,
            VirtualTime = run.Age,
            Sessions = cluster._store.Sessions.Count(),
            Tickets = [.. cluster._tickets],
            Workers = cluster._workers.Length,
            CalmAfter = cluster._calmAfter,
            Situations = run.Situations,
            Violations = [.. run.Violations],
            Struck = [.. run.Struck],
            Timeline = run.Timeline.Lines,
        };
    }

    private async Task Live()
    {
        await _host.Start();
        foreach (var worker in _workers) _ = worker.Start();
        _ = new OverdueChecker(_run, _store, _targets).Watch();
        var trouble = Trouble();
        var tickets = _tickets.Select(number => new SimulatedTicket(_run, _host, _store, number).Live()).ToArray();
        await _run.Pause(_calmAfter);
        (_run.Calm, _run.Sight.CalmSince) = (true, _run.Time.GetUtcNow());
        _run.Note("run", "calm from here on");
        _host.EndSplit();
        await trouble;
        _run.Wall.PutRight();
        foreach (var worker in _workers) await Settle(worker);
        await Task.WhenAny(Task.WhenAll(tickets), _run.Pause(CalmLimit));
        foreach (var live in _store.Sessions.Where(s => s.Row.IsActive))
            _run.Violated("ends", $"session {live.Id} is still {live.Row.State} {CalmLimit.TotalHours} h after the last fault");
        foreach (var ticket in tickets)
            if (ticket is { IsFaulted: true, Exception: { } error }) _run.Violated("run", error.GetBaseException().ToString());
        await _run.Pause(TimeSpan.FromMinutes(3));
        await LookBack();
    }

    private static async Task Settle(SimulatedWorker worker)
    {
        worker.IsCutOff = false;
        if (!worker.IsAlive) _ = worker.Start();
        await Task.CompletedTask;
    }

    /// <summary>Injects random faults at random intervals until the fault period ends.</summary>
    private async Task Trouble()
    {
        var plan = _run.Plan;
        var dice = _run.DiceOf("trouble");
        while (!_run.Calm)
        {
            await _run.Pause(dice.Seconds(0.5, 10));
            if (_run.Strikes(plan.Outage)) Outage();
            if (_run.Strikes(plan.HostCrash)) _host.Crash();
            if (_run.Strikes(plan.WorkerCrash)) _ = Kill(Someone(plan.WorkerCrash));
            if (_run.Strikes(plan.WorkerStop)) _ = Stop(Someone(plan.WorkerStop));
            if (_run.Strikes(plan.Freeze)) _ = Freeze(Someone(plan.Freeze));
            if (_run.Strikes(plan.Partition)) _ = CutOff(Someone(plan.Partition));
            if (_run.Strikes(plan.Cut)) Someone(plan.Cut).Cut();
            if (_run.Strikes(plan.Split)) _ = _host.Split();
            if (_run.Strikes(plan.Backout)) _ = _admin.BackOut();
            if (_run.Strikes(plan.ClockStep)) StepClock();
            if (_run.Strikes(plan.Starved)) _run.Wall.Starve(_run.Lasts(plan.Starved, 0.1, 5));
            if (_run.Strikes(plan.Drain)) _ = Drain(Someone(plan.Drain));
        }
    }

    private SimulatedWorker Someone(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "") =>
        _run.DiceOf(fault[(fault.LastIndexOf('.') + 1)..]).Pick<SimulatedWorker>(_workers);

    private void Outage()
    {
        if (_store.Sessions.Any(s => s.Row.IsActive)) _run.Reach(Situation.Outage);
        _weather.Outage(_run.Lasts(_run.Plan.Outage, 1, 40));
    }

    private void StepClock()
    {
        var step = _run.Wall.Step();
        if (step >= TimeSpan.FromSeconds(1) && _store.Sessions.Any(s => s.State?.Run is not null))
            _run.Reach(Situation.ClockForwardInStep);
        if (step <= TimeSpan.FromSeconds(-1) && _store.Sessions.Any(s => s.State?.OpenApproval is not null))
            _run.Reach(Situation.ClockBackWhileWaiting);
    }

    private async Task Kill(SimulatedWorker worker)
    {
        if (!worker.IsAlive) return;
        worker.Kill();
        await _run.Pause(_run.Lasts(_run.Plan.WorkerCrash, 0.5, 60));
        if (!worker.IsAlive) await worker.Start();
    }

    /// <summary>
    /// Sends SIGTERM to a worker and restarts it later. A worker that is allowed to exit must have no command in progress (B09).
    /// </summary>
    private async Task Stop(SimulatedWorker worker)
    {
        if (!worker.IsAlive) return;
        var left = await worker.Leave();
        if (left)
        {
            var split = _run.Sight.IsSplit(_run.Time.GetUtcNow());
            foreach (var needing in _store.Sessions.Where(s => s.State is { Run: not null, Placement.Worker: { } w } && w == worker.Id))
                if (!split) _run.Violated("B09", $"{worker.Name} was let go while session {needing.Id} has a command there");
        }

        worker.Kill();
        if (left && _run.DiceOf("data folders").Chance(0.2)) worker.LoseData();
        await _run.Pause(_run.Lasts(_run.Plan.WorkerStop, 0.5, 120));
        if (!worker.IsAlive) await worker.Start();
    }

    private Task Freeze(SimulatedWorker worker) => worker.Freeze(_run.Lasts(_run.Plan.Freeze, 2, 120));

    private async Task CutOff(SimulatedWorker worker)
    {
        if (worker.IsCutOff) return;
        _run.Reach(Situation.Partitioned);
        _run.Note(worker.Name, "cut off");
        worker.IsCutOff = true;
        await _run.Pause(_run.Lasts(_run.Plan.Partition, 1, 90));
        worker.IsCutOff = false;
        _run.Note(worker.Name, "reached again");
    }

    private async Task Drain(SimulatedWorker worker)
    {
        var admin = new Actor { Subject = "adam", Tenant = new TenantId("demo"), Roles = ["admin"] };
        if (!await Tried(w => w.DrainAsync(admin, "maintenance"))) return;
        _run.Reach(Situation.Drained);
        await _run.Pause(_run.Lasts(_run.Plan.Drain, 5, 120));
        while (!_run.Over && !await Tried(w => w.StopDrainingAsync(admin, "done"))) await _run.Pause(TimeSpan.FromSeconds(2));

        async Task<bool> Tried(Func<IAgentWorker, Task<WorkerReply>> ask)
        {
            try
            {
                var reply = await ask(_host.Grains.GetGrain<IAgentWorker>(worker.Name));
                _run.Note(worker.Name, $"drain or undrain: {reply.Refusal?.Code ?? "ok"}");
                return reply.Refusal?.Code != "unavailable";
            }
            catch (Exception e)
            {
                _run.Note(worker.Name, $"drain or undrain: {e.GetType().Name}");
                return false;
            }
        }
    }

    /// <summary>
    /// Maps a worker's view to its stored state. The assigned and executing states are derived from occupied slots and are stored as idle.
    /// </summary>
    private static WorkerState RowState(WorkerView view) =>
        view.State is WorkerState.Assigned or WorkerState.Executing ? WorkerState.Idle : view.State;

    /// <summary>Checks after the run that in-memory state matches the store, and that no assignment or approval is left open.</summary>
    private async Task LookBack()
    {
        await _admin.LookBack();
        foreach (var stored in _store.Sessions.ToArray())
        {
            var view = await _host.Grains.GetGrain<IExecutionSession>(stored.Id.Value).GetViewAsync();

            // After a split brain, the last writer may be gone. The other server notices only when it writes, and an ended session never
            // writes again.
            if (_run.Sight.SplitUntil > default(DateTimeOffset) && stored.State!.Ended && view?.LastEventSeq < stored.LastSeq) continue;
            if (view is not null) _run.Model.Reads(view);
            if (view?.State != stored.State!.State || view.LastEventSeq != stored.LastSeq)
                _run.Violated(
                    "memory",
                    $"session {stored.Id} is {view?.State} at {view?.LastEventSeq} in memory, {stored.State.State} at {stored.LastSeq} in the store"
                );
        }

        foreach (var open in _store.Approvals.Where(a => a.State is ApprovalState.Pending or ApprovalState.Notified))
            if (_store.Find(open.Request.Session) is { Row.IsActive: false })
                _run.Violated("left", $"approval {open.Request.ApprovalId} is open though its session has ended");
        foreach (var worker in _workers)
        {
            var view = await _host.Grains.GetGrain<IAgentWorker>(worker.Name).GetWorkerViewAsync();
            if (_run.Sight.SplitUntil == default && view is not null && _store.Worker(worker.Id) is { } row && RowState(view) != row.State)
                _run.Violated("memory", $"{worker.Name} is {view.State} in memory, {row.State} in the store");
            foreach (var held in view?.Assignments ?? [])
                if (_store.Find(held.SessionId) is not { Row.IsActive: true })
                    _run.Violated("left", $"the orchestrator still keeps a place for {held.AssignmentId} at {worker.Name}, whose session has ended");
            foreach (var held in worker.Holds)
                if (_store.Find(held.SessionId) is not { Row.IsActive: true })
                    _run.Violated("left", $"{worker.Name} still holds {held.AssignmentId}, whose session has ended");
        }
    }
}
