namespace Cavra.Actors.Simulation.Silos.Tests.Timers;

internal interface ITimerGrain : IGrainWithStringKey
{
    Task Start(TimeSpan due, TimeSpan period, bool interleave, bool keepAlive);

    Task StartBlocking(string barrier);

    Task StartFailing();

    Task ChangeTo(TimeSpan due, TimeSpan period);

    Task Stop();

    Task Wait(string barrier);

    Task<int> Ticks();
}

internal sealed class TimerGrain(GrainTestProbe probe) : Grain, ITimerGrain
{
    private IGrainTimer? _timer;
    private int _ticks;

    public Task Start(TimeSpan due, TimeSpan period, bool interleave, bool keepAlive)
    {
        _timer = this.RegisterGrainTimer(
            static (self, _) => self.OnTickAsync(), this,
            new GrainTimerCreationOptions(due, period) { Interleave = interleave, KeepAlive = keepAlive });
        return Task.CompletedTask;
    }

    public Task StartBlocking(string barrier)
    {
        _timer = this.RegisterGrainTimer(
            async () =>
            {
                _ticks++;
                await probe.GetBarrier(barrier).ArriveAndWaitAsync();
            },
            TimeSpan.FromSeconds(1),
            TimeSpan.FromSeconds(1));
        return Task.CompletedTask;
    }

    public Task StartFailing()
    {
        _timer = this.RegisterGrainTimer(
            () =>
            {
                _ = probe.GetBarrier($"tick {++_ticks}").ArriveAndWaitAsync();
                throw new InvalidOperationException("tick");
            },
            TimeSpan.FromSeconds(1),
            TimeSpan.FromSeconds(1));
        return Task.CompletedTask;
    }

    public Task ChangeTo(TimeSpan due, TimeSpan period)
    {
        _timer!.Change(due, period);
        return Task.CompletedTask;
    }

    public Task Stop()
    {
        _timer!.Dispose();
        return Task.CompletedTask;
    }

    public async Task Wait(string barrier) => await probe.GetBarrier(barrier).ArriveAndWaitAsync();

    public Task<int> Ticks() => Task.FromResult(_ticks);

    private Task OnTickAsync()
    {
        probe.AddMark($"tick {++_ticks}");
        return probe.GetBarrier($"ticked {_ticks}").ArriveAndWaitAsync();
    }
}

/// <summary>
/// Tests Orleans timer semantics: a tick is a turn of its activation and waits for running calls unless it interleaves. The period starts
/// when the previous tick ends.
/// </summary>
public sealed class GrainTimerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static GrainHostFixture OpenTickBarriers(GrainHostFixture host)
    {
        for (var i = 1; i < 10; i++)
            host.Probe.GetBarrier($"ticked {i}").Open();
        return host;
    }

    [Fact]
    public async Task Timer_IdleGrain_TicksOncePerPeriod()
    {
        await using var host = OpenTickBarriers(await GrainHostFixture.StartAsync());
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.Start(2 * Second, Second, interleave: false, keepAlive: false);
        host.Time.Advance(2 * Second - TimeSpan.FromTicks(1));
        (await grain.Ticks()).ShouldBe(0);
        host.Time.Advance(TimeSpan.FromTicks(1));
        await host.Probe.GetBarrier("ticked 1").WaitForArrivalAsync();
        (await grain.Ticks()).ShouldBe(1);
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("ticked 2").WaitForArrivalAsync();
    }

    [Fact]
    public async Task Timer_CallInProgress_WaitsForCall()
    {
        await using var host = OpenTickBarriers(await GrainHostFixture.StartAsync());
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.Start(Second, Timeout.InfiniteTimeSpan, interleave: false, keepAlive: false);
        var call = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(Second);
        host.Probe.Marks.ShouldBeEmpty();
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(call);
        await host.Probe.GetBarrier("ticked 1").WaitForArrivalAsync();
    }

    [Fact]
    public async Task Timer_InterleavingWithCallInProgress_TicksImmediately()
    {
        await using var host = OpenTickBarriers(await GrainHostFixture.StartAsync());
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.Start(Second, Timeout.InfiniteTimeSpan, interleave: true, keepAlive: false);
        var call = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("ticked 1").WaitForArrivalAsync();
        call.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task Timer_SlowTick_StartsNextPeriodAfterTickEnds()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.StartBlocking("g");
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(5 * Second);
        host.Probe.GetBarrier("g").Open();
        (await GrainHostFixture.WaitWithTimeoutAsync(grain.Ticks())).ShouldBe(1);
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        (await grain.Ticks()).ShouldBe(2);
    }

    [Fact]
    public async Task Timer_TickThrows_TicksAgain()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.StartFailing();
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("tick 1").WaitForArrivalAsync();
        await grain.Ticks();
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("tick 2").WaitForArrivalAsync();
    }

    [Fact]
    public async Task Change_NewDueTime_TicksAtNewTime()
    {
        await using var host = OpenTickBarriers(await GrainHostFixture.StartAsync());
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.Start(Second, Second, interleave: false, keepAlive: false);
        await grain.ChangeTo(5 * Second, Timeout.InfiniteTimeSpan);
        host.Time.Advance(4 * Second);
        (await grain.Ticks()).ShouldBe(0);
        host.Time.Advance(Second);
        await host.Probe.GetBarrier("ticked 1").WaitForArrivalAsync();
    }

    [Fact]
    public async Task Dispose_BeforeDueTime_NeverTicks()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.GetGrain<ITimerGrain>("a");
        await grain.Start(Second, Second, interleave: false, keepAlive: false);
        await grain.Stop();
        host.Time.Advance(10 * Second);
        (await grain.Ticks()).ShouldBe(0);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Timer_Tick_PreventsCollectionOnlyWithKeepAlive(bool keepAlive, int activationCount)
    {
        await using var host = OpenTickBarriers(await GrainHostFixture.StartAsync());
        await host.GetGrain<ITimerGrain>("a").Start(TimeSpan.FromMinutes(14), Timeout.InfiniteTimeSpan, interleave: false, keepAlive);
        var activation = host.Silo.Directory.GetActivations().Single();
        host.Time.Advance(TimeSpan.FromMinutes(14));
        await host.Probe.GetBarrier("ticked 1").WaitForArrivalAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(activation.WaitUntilIdleAsync());
        host.Time.Advance(TimeSpan.FromMinutes(2));
        if (activationCount == 0)
            await GrainHostFixture.WaitWithTimeoutAsync(activation.Deactivated);
        host.Silo.ActivationCount.ShouldBe(activationCount);
    }
}
