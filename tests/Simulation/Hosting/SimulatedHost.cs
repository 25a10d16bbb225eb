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
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Simulation;

/// <summary>The simulated server process that hosts the real grains. It can be killed and restarted on the same store.</summary>
internal sealed class SimulatedHost(RunContext run, SimulatedStore store, SimulatedTargets targets, SimulatedReminders reminders)
{
    private VirtualSilo? _host;
    private VirtualSilo? _former;

    /// <summary>The number of times that the server has started. State from an earlier generation is lost.</summary>
    public int Generation { get; private set; }

    public bool IsUp { get; private set; }

    public IGrainFactory Grains => IsUp ? _host! : throw new HostDownException();

    public TReference Observe<TReference>(IGrainObserver observer)
        where TReference : IGrainObserver => IsUp ? _host!.CreateObjectReference<TReference>(observer) : throw new HostDownException();

    /// <summary>The grain factory of either server. During a split brain, some calls reach the process that is presumed dead.</summary>
    public IGrainFactory Someone => _former is { } former && run.DiceOf("split").Chance(0.4) ? former : Grains;

    /// <summary>
    /// Starts a replacement server while the current one keeps running for a while, so that every grain has two activations (B08).
    /// </summary>
    public async Task Split()
    {
        if (!IsUp || _former is not null) return;
        run.Note("host", "held to be dead, lives on");
        (_former, IsUp, run.Sight.HostIsUp, run.Sight.SplitUntil) = (_host, false, false, DateTimeOffset.MaxValue);
        var former = _former;
        _ = Restart();
        await run.Pause(run.Lasts(run.Plan.Split, 2, 45));
        if (ReferenceEquals(former, _former)) EndSplit();
    }

    public void EndSplit()
    {
        if (_former is null) return;
        run.Note("host", "the former process is gone");
        _former.Crash();
        _former = null;
        run.Sight.SplitIsOver(run.Time.GetUtcNow());
    }

    public async Task Start()
    {
        _host = Build();
        (run.Sight.HostUpSince, run.Sight.HostStarts) = (run.Time.GetUtcNow(), run.Sight.HostStarts + 1);
        await _host.StartAsync();
        run.Model.HostStarts();
        (IsUp, Generation) = (true, Generation + 1);
        run.Sight.HostIsUp = true;
        run.Note("host", $"started, generation {Generation}");
        _ = Sweep(Generation);
    }

    public void Crash()
    {
        if (!IsUp) return;
        IsUp = run.Sight.HostIsUp = false;
        run.Note("host", "crashed");
        if (store.Sessions.Any(s => s.Row.IsActive)) run.Reach(Situation.CrashWithLive);
        _host!.Crash();
        _ = Restart();
    }

    private async Task Restart()
    {
        await run.Pause(run.Calm ? TimeSpan.FromSeconds(1) : run.Lasts(run.Plan.HostCrash, 0.5, 30));
        for (; !run.Over; await run.Pause(TimeSpan.FromSeconds(2)))
        {
            try
            {
                await Start();
                return;
            }
            catch (StoreUnavailableException)
            {
                run.Note("host", "no database at the start");
            }
        }
    }

    private async Task Sweep(int generation)
    {
        while (IsUp && Generation == generation && !run.Over)
        {
            try
            {
                await Grains.GetGrain<IRecovery>("all").RunSweepAsync();
                return;
            }
            catch (Exception e)
            {
                run.Note("host", $"sweep: {e.GetType().Name}");
                await run.Pause(TimeSpan.FromSeconds(1));
            }
        }
    }

    private VirtualSilo Build()
    {
        var services = new ServiceCollection();
        services.TryAdd(ServiceDescriptor.Singleton(typeof(ILogger<>), typeof(NullLogger<>)));
        run.Wall.PutRight();
        services.AddSingleton<TimeProvider>(new SteadyTimeProvider(run.Wall));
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
