using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Grains.Approvals;
using Cavra.Actors.Grains.Dispatch;
using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Grains.Targets;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Grants;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Simulation;

/// <summary>The simulated server process that hosts the real grains. It can be killed and restarted on the same store.</summary>
internal sealed class SimulatedCavraServer(
    SimulationContext run, SimulatedStore store, SimulatedTargetStore targets, SimulatedReminderStore reminders)
{
    private VirtualSilo? _silo;
    private VirtualSilo? _previousSilo;

    /// <summary>The number of times that the server has started. State from an earlier generation is lost.</summary>
    public int Generation { get; private set; }

    public bool IsUp { get; private set; }

    public IGrainFactory Grains => IsUp ? _silo! : throw new HostDownException();

    public TReference CreateObserverReference<TReference>(IGrainObserver observer)
        where TReference : IGrainObserver => IsUp ? _silo!.CreateObjectReference<TReference>(observer) : throw new HostDownException();

    /// <summary>The grain factory of either server. During a split brain, some calls reach the process that is presumed dead.</summary>
    public IGrainFactory AnyServerGrains => _previousSilo is { } former && run.GetRandom("split").NextBool(0.4) ? former : Grains;

    /// <summary>
    /// Starts a replacement server while the current one keeps running for a while, so that every grain has two activations (B08).
    /// </summary>
    public async Task SimulateSplitBrainAsync()
    {
        if (!IsUp || _previousSilo is not null) return;
        run.AddTimelineEntry("host", "held to be dead, lives on");
        (_previousSilo, IsUp, run.GroundTruth.IsServerUp, run.GroundTruth.SplitUntil) = (_silo, false, false, DateTimeOffset.MaxValue);
        var former = _previousSilo;
        _ = RestartAsync();
        await run.DelayAsync(run.NextFaultDuration(run.Plan.Split, 2, 45));
        if (ReferenceEquals(former, _previousSilo)) EndSplitBrain();
    }

    public void EndSplitBrain()
    {
        if (_previousSilo is null) return;
        run.AddTimelineEntry("host", "the former process is gone");
        _previousSilo.Crash();
        _previousSilo = null;
        run.GroundTruth.RecordSplitBrainEnd(run.Time.GetUtcNow());
    }

    public async Task StartAsync()
    {
        _silo = BuildSilo();
        (run.GroundTruth.ServerUpSince, run.GroundTruth.ServerStartCount) = (run.Time.GetUtcNow(), run.GroundTruth.ServerStartCount + 1);
        await _silo.StartAsync();
        run.Model.OnServerStarted();
        (IsUp, Generation) = (true, Generation + 1);
        run.GroundTruth.IsServerUp = true;
        run.AddTimelineEntry("host", $"started, generation {Generation}");
        _ = RunRecoverySweepAsync(Generation);
    }

    /// <summary>Does what each running server does when it learns that the database lost commits.</summary>
    public void ReloadGrains()
    {
        _previousSilo?.ReloadGrains();
        if (!IsUp) return;
        _silo!.ReloadGrains();
        _ = RunRecoverySweepAsync(Generation);
    }

    public void Crash()
    {
        if (!IsUp) return;
        IsUp = run.GroundTruth.IsServerUp = false;
        run.AddTimelineEntry("host", "crashed");
        if (store.Sessions.Any(s => s.Row.IsActive)) run.RecordSituation(CoverageSituation.CrashWithActiveSessions);
        _silo!.Crash();
        _ = RestartAsync();
    }

    private async Task RestartAsync()
    {
        await run.DelayAsync(run.FaultsStopped ? TimeSpan.FromSeconds(1) : run.NextFaultDuration(run.Plan.HostCrash, 0.5, 30));
        for (; !run.HasEnded; await run.DelayAsync(TimeSpan.FromSeconds(2)))
        {
            try
            {
                await StartAsync();
                return;
            }
            catch (StoreUnavailableException)
            {
                run.AddTimelineEntry("host", "no database at the start");
            }
        }
    }

    private async Task RunRecoverySweepAsync(int generation)
    {
        while (IsUp && Generation == generation && !run.HasEnded)
        {
            try
            {
                await Grains.GetGrain<IRecovery>("all").RunSweepAsync();
                return;
            }
            catch (Exception e)
            {
                run.AddTimelineEntry("host", $"sweep: {e.GetType().Name}");
                await run.DelayAsync(TimeSpan.FromSeconds(1));
            }
        }
    }

    private VirtualSilo BuildSilo()
    {
        var services = new ServiceCollection();
        services.TryAdd(ServiceDescriptor.Singleton(typeof(ILogger<>), typeof(NullLogger<>)));
        run.WallClock.ResetOffset();
        services.AddSingleton<TimeProvider>(new SteadyTimeProvider(run.WallClock));
        services.AddSingleton<ITurnExecutor>(run.Executor);
        services.AddSingleton<IReminderStore>(reminders);
        services.AddSingleton<ISessionJournal>(store);
        services.AddSingleton<IWorkerStore>(store);
        services.AddSingleton<IApprovalStore>(store);
        services.AddSingleton<IFeatureFlagStore>(store);
        services.AddSingleton<IRecoveryReader>(store);
        services.AddSingleton<IAuditLog>(store);
        services.AddSingleton<ITargetStore>(targets);
        services.AddSingleton(new SessionOptions());
        services.AddSingleton(new WorkerTimingOptions());
        services.AddSingleton(new FeatureFlagDefaults());
        services.AddSafeguardStandIns();
        if (run.Grants is { } grants) services.AddSingleton<IGrantStore>(grants);
        if (run.Configuration is { } configuration)
            services.AddSingleton(configuration.Policy).AddSingleton<IStepCheckSource>(configuration.Registries);
        services.AddVirtualSilo(options =>
        {
            options
                .AddGrain<ExecutionSession>()
                .AddGrain<AgentWorkerGrain>()
                .AddGrain<WorkerDirectoryGrain>()
                .AddGrain<DispatchGrain>()
                .AddGrain<TargetLocksGrain>()
                .AddGrain<ApprovalTaskGrain>()
                .AddGrain<FeatureFlagsGrain>()
                .AddGrain<RecoveryGrain>();
        });

        // The provider is never disposed: a killed process does not clean up, and disposal would await outside the seeded schedule.
        return services.BuildServiceProvider().GetRequiredService<VirtualSilo>();
    }
}

/// <summary>Thrown when a call is made while the simulated server is down.</summary>
internal sealed class HostDownException : Exception;
