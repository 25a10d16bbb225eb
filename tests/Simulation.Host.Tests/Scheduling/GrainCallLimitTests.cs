namespace Cavra.Actors.Simulation.Silos.Tests.Scheduling;

/// <summary>Tests that every queue and wait is bounded: a full mailbox rejects calls, and callers time out.</summary>
public sealed class GrainCallLimitTests
{
    private static ITurnGrain GetTurnGrain(GrainHostFixture host) => host.Silo.GetGrain<ITurnGrain>("a", typeof(TurnGrain).FullName);

    [Fact]
    public async Task Call_MailboxFull_RejectsOnlyExtraCall()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.MaxMailboxSize = 3);
        var first = GetTurnGrain(host).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        Task[] queued = [GetTurnGrain(host).Mark("1"), GetTurnGrain(host).Mark("2"), GetTurnGrain(host).Mark("3")];
        var error = await Should.ThrowAsync<GrainOverloadedException>(() => GetTurnGrain(host).Mark("4"));
        error.Message.ShouldContain("turn/a");
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll([first, .. queued]));
        host.Probe.Marks.ShouldBe(["g begins", "g ends", "1", "2", "3"]);
    }

    [Fact]
    public async Task CallTimeout_RunningCall_ThrowsExactlyAtDeadline()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var call = GetTurnGrain(host).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromSeconds(30) - TimeSpan.FromMilliseconds(1));
        call.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromMilliseconds(1));
        var error = await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => call));
        error.Message.ShouldContain("30 s");
        error.Message.ShouldContain("ITurnGrain.Wait(a)");
        error.Message.ShouldContain("not known");
    }

    [Fact]
    public async Task CallTimeout_SixtyDays_DoesNotFireEarly()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.CallTimeout = TimeSpan.FromDays(60));
        var call = GetTurnGrain(host).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        for (var day = 1; day < 60; day++) host.Time.Advance(TimeSpan.FromDays(1));
        call.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromDays(1));
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => call));
    }

    [Fact]
    public async Task CallTimeout_QueuedCall_NeverRunsAndNamesBlockingCall()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var first = GetTurnGrain(host).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromSeconds(10));
        var queued = GetTurnGrain(host).Mark("never");
        host.Time.Advance(TimeSpan.FromSeconds(20));
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => first));
        queued.IsCompleted.ShouldBeFalse();
        host.Time.Advance(TimeSpan.FromSeconds(10));
        var error = await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => queued));
        error.Message.ShouldContain("busy with ITurnGrain.Wait(a)");
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(GetTurnGrain(host).Mark("after"));
        host.Probe.Marks.ShouldBe(["g begins", "g ends", "after"]);
    }

    [Fact]
    public async Task CallTimeout_ChainedCall_NamesCallChain()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var busy = host.Silo.GetGrain<ITurnGrain>("b", typeof(TurnGrain).FullName).Wait("g");
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Time.Advance(TimeSpan.FromSeconds(1));
        var chain = GetTurnGrain(host).CallBack("b");
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(async () =>
        {
            await host.AdvanceTimeUntilAsync(busy);
            await busy;
        }));
        await host.AdvanceTimeUntilAsync(chain);

        var error = await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<TimeoutException>(() => chain));
        error.Message.ShouldContain("ITurnGrain.CallBack(a)");
    }

    [Fact]
    public async Task CallTimeout_CompletedCall_LeavesNoTimerArmed()
    {
        await using var host = await GrainHostFixture.StartAsync(o => o.ReminderPollInterval = TimeSpan.FromDays(1));
        await GetTurnGrain(host).Mark("1");
        host.Time.Advance(TimeSpan.FromSeconds(31));
        // The only remaining timer is idle collection, which runs once a minute.
        (host.Time.NextDueTime - host.Time.GetUtcNow()).ShouldBe(TimeSpan.FromSeconds(29));
    }
}
