namespace Cavra.Actors.Simulation.Silos.Tests.Scheduling;

internal interface IRingGrain : IGrainWithStringKey
{
    Task<string> Next(string path);

    Task<string> Self();

    Task StartAndLeave(string barrier);
}

internal sealed class RingGrain(GrainTestProbe probe) : Grain, IRingGrain
{
    public Task<string> Next(string path) =>
        path.Length == 0 ? Task.FromResult("end") : GrainFactory.GetGrain<IRingGrain>(path[..1]).Next(path[1..]);

    public Task<string> Self() => this.AsReference<IRingGrain>().Next("");

    public async Task StartAndLeave(string barrier)
    {
        await Task.Yield();
        _ = CallInBackgroundAsync();

        async Task CallInBackgroundAsync()
        {
            await probe.GetBarrier(barrier).ArriveAndWaitAsync();
            probe.AddMark(await GrainFactory.GetGrain<IRingGrain>("z").Next(this.GetPrimaryKeyString()));
            await probe.GetBarrier("done").ArriveAndWaitAsync();
        }
    }
}

/// <summary>
/// In Orleans, a call cycle eventually times out. The virtual silo fails it immediately, with a timeout exception that lists the call
/// chain.
/// </summary>
public sealed class DeadlockTests
{
    [Fact]
    public async Task Call_Cycle_ThrowsImmediatelyWithCallChain()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var error = await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => host.GetGrain<IRingGrain>("a").Next("bca")));
        error.ShouldBeOfType<GrainCallDeadlockException>();
        error.Message.ShouldContain("IRingGrain.Next(a) -> IRingGrain.Next(b) -> IRingGrain.Next(c) -> IRingGrain.Next(a)");
        error.Message.ShouldContain("ring/a");
    }

    [Fact]
    public async Task Call_GrainCallsItself_ThrowsImmediately()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainCallDeadlockException>(() => host.GetGrain<IRingGrain>("a").Self()));
        (await GrainHostFixture.WaitWithTimeoutAsync(host.GetGrain<IRingGrain>("a").Next("bc"))).ShouldBe("end");
    }

    [Fact]
    public async Task Call_CycleAfterOriginalCallCompleted_DoesNotDeadlock()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(host.GetGrain<IRingGrain>("a").StartAndLeave("g"));
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Probe.GetBarrier("g").Open();
        await host.Probe.GetBarrier("done").WaitForArrivalAsync();
        host.Probe.Marks.ShouldBe(["end"]);
    }

    [Fact]
    public async Task Call_MutualCallsAtDifferentTimes_BothSucceed()
    {
        await using var host = await GrainHostFixture.StartAsync();
        (await GrainHostFixture.WaitWithTimeoutAsync(host.GetGrain<IRingGrain>("a").Next("b"))).ShouldBe("end");
        (await GrainHostFixture.WaitWithTimeoutAsync(host.GetGrain<IRingGrain>("b").Next("a"))).ShouldBe("end");
    }
}
