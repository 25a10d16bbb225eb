using Cavra.Actors.Simulation.Silos.Tests.Scheduling;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos.Tests.Activations;

/// <summary>
/// Tests Orleans activation semantics: the first call creates the activation, a failed activation is discarded, and a deactivating one
/// forwards its queued calls to the next.
/// </summary>
public sealed class ActivationTests
{
    [Fact]
    public async Task Activate_ConcurrentFirstCalls_CreatesOneActivation()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var instances = await GrainHostFixture.WaitWithTimeoutAsync(
            Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Task.Run(() => host.GetGrain<ILifeGrain>("a").Instance())))
        );
        instances.Distinct().Count().ShouldBe(1);
        host.Probe.Marks.ShouldBe(["activated"]);
    }

    [Fact]
    public async Task Activate_Throws_FailsPendingCallsAndRetriesOnNextCall()
    {
        await using var host = await GrainHostFixture.StartAsync(services: s => s.AddSingleton(new FailureCountdown(1)));
        Task<string>[] pending = [host.GetGrain<IFailingGrain>("a").Ask(), host.GetGrain<IFailingGrain>("a").Ask()];
        host.Probe.GetBarrier("activation").Open();
        foreach (var call in pending)
            (await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<FormatException>(() => call))).Message.ShouldBe("cannot activate");
        host.Silo.ActivationCount.ShouldBe(0);
        (await GrainHostFixture.WaitWithTimeoutAsync(host.GetGrain<IFailingGrain>("a").Ask())).ShouldBe("answer");
        host.Probe.Marks.ShouldBe(["activating", "activating"]);
    }

    [Fact]
    public async Task Activate_ExceedsActivationTimeout_FailsPendingCall()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.Collection.ActivationTimeout = HangingGrain.ActivationTimeout);
        (await GrainHostFixture.WaitWithTimeoutAsync(
            Should.ThrowAsync<TimeoutException>(() => host.GetGrain<IHangingGrain>("a").Ask()))).Message.ShouldContain(
            "took longer than 5 s"
        );
        host.Silo.ActivationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Activate_ConstructorThrows_FailsCallWithException()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<FormatException>(() => host.GetGrain<IStillbornGrain>("a").Call()));
        host.Silo.ActivationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Call_ForwardedToNextActivation_KeepsOriginalDeadline()
    {
        await using var host = await GrainHostFixture.StartAsync(services: s => s.AddSingleton(new FailureCountdown(0)));
        host.Probe.GetBarrier("activation").Open();
        var grain = host.GetGrain<IFailingGrain>("a");
        var leaving = grain.LeaveAndWait("leave");
        await host.Probe.GetBarrier("leave").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromSeconds(20));
        var forwarded = grain.Wait("stuck");
        host.Time.Advance(TimeSpan.FromSeconds(5));
        host.Probe.GetBarrier("leave").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(leaving);
        await host.Probe.GetBarrier("stuck").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromSeconds(25) - TimeSpan.FromMilliseconds(1));
        forwarded.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromMilliseconds(1));
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => forwarded));
    }

    [Fact]
    public async Task DeactivateOnIdle_NextCall_CreatesNewActivation()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.GetGrain<ILifeGrain>("a");
        var first = await grain.Instance();
        await grain.Leave();
        (await GrainHostFixture.WaitWithTimeoutAsync(grain.Instance())).ShouldNotBe(first);
        host.Probe.Marks.ShouldBe(["activated", "deactivated ApplicationRequested", "activated"]);
    }

    [Fact]
    public async Task DeactivateOnIdle_QueuedCalls_RunInOrderOnNextActivation()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grain = host.GetGrain<ILifeGrain>("a");
        var leaving = grain.LeaveAndWait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        var queuedCalls = Enumerable.Range(0, 20).Select(i => grain.Mark($"{i}")).ToArray();
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll([leaving, .. queuedCalls]));
        host.Probe.Marks.ShouldBe([
            "activated",
            "left",
            "deactivated ApplicationRequested",
            "activated",
            .. Enumerable.Range(0, 20).Select(i => $"{i}"),
        ]);
    }

    [Fact]
    public async Task Call_GrainDeactivatesOnEveryActivation_ThrowsInsteadOfLooping()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<OrleansException>(() => host.GetGrain<IReflexGrain>("a").Call()));
    }

    [Fact]
    public async Task Collection_IdlePastCollectionAge_DeactivatesGrain()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await host.GetGrain<ILifeGrain>("a").Instance();
        var activation = host.Silo.Directory.GetActivations().Single();
        host.Time.Advance(TimeSpan.FromMinutes(14));
        activation.Deactivated.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromMinutes(2));
        await GrainHostFixture.WaitWithTimeoutAsync(activation.Deactivated);
        host.Probe.Marks.ShouldBe(["activated", "deactivated ActivationIdle"]);
        host.Silo.ActivationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Collection_CallInProgress_KeepsActivation()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.CallTimeout = TimeSpan.FromDays(1));
        var call = host.Silo.GetGrain<ITurnGrain>("a", typeof(TurnGrain).FullName).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromHours(1));
        host.Silo.ActivationCount.ShouldBe(1);
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(call);
    }

    [Fact]
    public async Task Collection_DeactivationDelayed_KeepsActivationUntilDelayExpires()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await host.GetGrain<ILifeGrain>("a").Delay(TimeSpan.FromHours(1));
        var activation = host.Silo.Directory.GetActivations().Single();
        host.Time.Advance(TimeSpan.FromMinutes(59));
        activation.Deactivated.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromMinutes(2));
        await GrainHostFixture.WaitWithTimeoutAsync(activation.Deactivated);
    }
}
