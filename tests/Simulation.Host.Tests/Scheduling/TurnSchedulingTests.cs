namespace Cavra.Actors.Simulation.Silos.Tests.Scheduling;

/// <summary>
/// Tests Orleans turn semantics: the turns of an activation never run concurrently, and a call completes before the next one starts unless
/// an attribute allows interleaving.
/// </summary>
public sealed class TurnSchedulingTests
{
    private static ITurnGrain GetNonReentrantGrain(GrainHostFixture host) => host.Silo.GetGrain<ITurnGrain>("a", typeof(TurnGrain).FullName);

    private static ITurnGrain GetReentrantGrain(GrainHostFixture host) => host.Silo.GetGrain<ITurnGrain>("a", typeof(ReentrantTurnGrain).FullName);

    [Fact]
    public async Task Call_NonReentrantGrainIsBusy_QueuesCallsInOrder()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = GetNonReentrantGrain(host);
        var first = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        Task[] queuedCalls = [grain.Mark("1"), grain.Mark("2"), grain.Mark("3")];
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll([first, .. queuedCalls]));
        host.Probe.Marks.ShouldBe(["g begins", "g ends", "1", "2", "3"]);
    }

    [Fact]
    public async Task Call_ReentrantGrainIsBusy_Interleaves()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = GetReentrantGrain(host);
        var first = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(grain.Mark("between"));
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(first);
        host.Probe.Marks.ShouldBe(["g begins", "between", "g ends"]);
    }

    [Fact]
    public async Task Call_AlwaysInterleaveMethod_OvertakesQueuedCalls()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = GetNonReentrantGrain(host);
        var first = grain.Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        var waiting = grain.Mark("waits");
        await GrainHostFixture.WaitWithTimeoutAsync(grain.MarkInterleaved("between"));
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(first, waiting));
        host.Probe.Marks.ShouldBe(["g begins", "between", "g ends", "waits"]);
    }

    [Fact]
    public async Task Call_ReadOnlyMethods_InterleaveWhileWriterWaits()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = GetNonReentrantGrain(host);
        var first = grain.WaitReadOnly("r1");
        await host.Probe.GetBarrier("r1").WaitForArrivalAsync();
        var writer = grain.Mark("writer");
        var second = grain.WaitReadOnly("r2");
        await host.Probe.GetBarrier("r2").WaitForArrivalAsync();
        host.Probe.GetBarrier("r1").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(first);
        host.Probe.GetBarrier("r2").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(second, writer));
        host.Probe.Marks.ShouldBe(["r1 begins", "r2 begins", "r1 ends", "r2 ends", "writer"]);
    }

    [Fact]
    public async Task Await_InGrain_ResumesOnGrainScheduler()
    {
        await using var host = await GrainHostFixture.StartAsync();
        (await GrainHostFixture.WaitWithTimeoutAsync(GetNonReentrantGrain(host).OnOwnScheduler())).ShouldBeTrue();
    }

    [Fact]
    public async Task Turns_ManyTasksInOneActivation_NeverRunConcurrently()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(GetReentrantGrain(host).SpawnTasks(300), GetReentrantGrain(host).SpawnTasks(300)));
        host.Probe.Marks.ShouldBeEmpty();
    }

    [Fact]
    public async Task OneWayCall_CalleeBlocksAndThrows_DoesNotAffectCaller()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(GetNonReentrantGrain(host).Tell("g"));
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(GetNonReentrantGrain(host).Mark("after"));
        host.Probe.Marks.ShouldBe(["g begins", "g ends", "after"]);
    }
}
