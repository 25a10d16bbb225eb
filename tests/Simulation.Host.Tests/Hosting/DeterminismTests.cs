using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos.Tests.Hosting;

internal interface IRaceGrain : IGrainWithStringKey
{
    Task Run(int rounds);

    Task Hear(string from, int round);
}

/// <summary>A grain that uses every source of nondeterminism: calls, yields, timers, delays on the silo's clock and tasks.</summary>
[Reentrant]
internal sealed class RaceGrain(GrainTestProbe probe, TimeProvider time) : Grain, IRaceGrain
{
    public async Task Run(int rounds)
    {
        var key = this.GetPrimaryKeyString();
        using var timer = this.RegisterGrainTimer(() => RecordEventAsync("timer"), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));
        for (var i = 0; i < rounds; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(n => GrainFactory.GetGrain<IRaceGrain>($"{n}").Hear(key, i)));
            await Task.Delay(TimeSpan.FromSeconds(1), time);
            await Task.Yield();
        }
    }

    public async Task Hear(string from, int round)
    {
        await RecordEventAsync($"{from} round {round}");
        await Task.Yield();
        await RecordEventAsync($"{from} round {round} again");
    }

    private Task RecordEventAsync(string description)
    {
        probe.AddMark($"{time.GetUtcNow():HH:mm:ss} {this.GetPrimaryKeyString()}: {description}");
        return Task.CompletedTask;
    }
}

/// <summary>Runs the whole silo on one thread and checks that only the seed determines the order of turns.</summary>
public sealed class DeterminismTests
{
    [Fact]
    public void SeededExecutor_SameSeed_ProducesSameTurnOrder() => RunWithSeed(7).ShouldBe(RunWithSeed(7));

    [Fact]
    public void SeededExecutor_DifferentSeeds_ChangeOrderButNotContent()
    {
        var (first, second) = (RunWithSeed(1), RunWithSeed(2));
        first.ShouldNotBe(second);
        first.Where(m => m.Contains("round", StringComparison.Ordinal))
            .Order()
            .ShouldBe(second.Where(m => m.Contains("round", StringComparison.Ordinal)).Order());
    }

    [Fact]
    public void SeededExecutor_DayOfReminders_RunsInVirtualTime()
    {
        var time = new ManualTimeProvider();
        var executor = new SeededTurnExecutor(3, time);
        executor.RunToCompletion(async () =>
        {
            await using var host = await StartSiloAsync(executor, time);
            host.Probe.GetBarrier("tick").Open();
            await host.GetGrain<Reminders.IAlarmGrain>("a").Set(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(5));
            await Task.Delay(TimeSpan.FromHours(24) + TimeSpan.FromSeconds(1), time);
            await host.Silo.StopAsync();
            host.Probe.Marks.Length.ShouldBe(288);
        });
    }

    private static string[] RunWithSeed(int seed)
    {
        var time = new ManualTimeProvider();
        var executor = new SeededTurnExecutor(seed, time);
        return executor.RunToCompletion(async () =>
        {
            await using var host = await StartSiloAsync(executor, time);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(i => host.GetGrain<IRaceGrain>($"{i}").Run(5)));
            await host.Silo.StopAsync();
            return host.Probe.Marks;
        });
    }

    private static Task<GrainHostFixture> StartSiloAsync(SeededTurnExecutor executor, ManualTimeProvider time) =>
        GrainHostFixture.StartAsync(o => o.TurnsPerQuantum = 1, s => s.AddSingleton<ITurnExecutor>(executor), time);
}
