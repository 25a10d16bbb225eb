using Cavra.Actors.Simulation.Silos.Tests.Activations;
using Cavra.Actors.Simulation.Silos.Tests.Calls;
using Cavra.Actors.Simulation.Silos.Tests.Scheduling;

namespace Cavra.Actors.Simulation.Silos.Tests.Hosting;

internal interface IFarewellGrain : IGrainWithStringKey
{
    Task WaitThenCall(string barrier, string other);
}

internal sealed class FarewellGrain(GrainTestProbe probe) : Grain, IFarewellGrain
{
    public async Task WaitThenCall(string barrier, string other)
    {
        await probe.GetBarrier(barrier).ArriveAndWaitAsync();
        await GrainFactory.GetGrain<ILifeGrain>(other).Mark("inner call");
    }
}

/// <summary>
/// On a graceful stop, the silo rejects new external calls, finishes running and queued calls, and then deactivates every grain. A crash
/// deactivates no grains.
/// </summary>
public sealed class VirtualSiloStopTests
{
    [Fact]
    public async Task Call_SiloNotStarted_ThrowsUnavailable()
    {
        await using var host = GrainHostFixture.Create();
        await Should.ThrowAsync<GrainHostUnavailableException>(() => host.GetGrain<ICounterGrain>("a").Add(1));
    }

    [Fact]
    public async Task Stop_RunningAndQueuedCalls_FinishesThemAndRejectsNewCalls()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.Silo.GetGrain<ITurnGrain>("a", typeof(TurnGrain).FullName);
        var running = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        var queued = grain.Mark("queued");
        var stopTask = host.Silo.StopAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainHostUnavailableException>(() => grain.Mark("too late")));
        stopTask.IsCompleted.ShouldBeFalse();
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(running, queued, stopTask));
        host.Probe.Marks.ShouldBe(["g begins", "g ends", "queued"]);
        await Should.ThrowAsync<GrainHostUnavailableException>(() => grain.Mark("after"));
    }

    [Fact]
    public async Task Stop_RunningCall_CanStillCallOtherGrains()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var call = host.GetGrain<IFarewellGrain>("a").WaitThenCall("g", "b");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        var stopTask = host.Silo.StopAsync();
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(call, stopTask));
        host.Probe.Marks.ShouldBe(["activated", "inner call", "deactivated ShuttingDown"]);
        host.Silo.ActivationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Stop_CallExceedsShutdownTimeout_StopsAndFailsCall()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.CallTimeout = GrainHostFixture.MaxVirtualTime * 1.1);
        var call = host.GetGrain<IFarewellGrain>("a").WaitThenCall("never", "b");
        await host.Probe.GetBarrier("never").WaitForArrivalAsync();
        var stopTask = host.Silo.StopAsync();
        await host.AdvanceTimeUntilAsync(stopTask);

        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainHostUnavailableException>(() => call));
        host.Silo.ActivationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Crash_CallInProgress_AbandonsCallWithoutDeactivating()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await host.GetGrain<ILifeGrain>("l").Mark("alive");
        var call = host.GetGrain<IFarewellGrain>("a").WaitThenCall("g", "b");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Silo.Crash();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainHostUnavailableException>(() => call));
        host.Probe.GetBarrier("g").Open();
        host.Time.Advance(TimeSpan.FromHours(1));
        host.Silo.ActivationCount.ShouldBe(0);
        host.Probe.Marks.ShouldBe(["activated", "alive"]);
    }
}
