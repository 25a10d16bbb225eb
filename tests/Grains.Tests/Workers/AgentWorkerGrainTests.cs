using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Workers.WorkerGiven;

namespace Cavra.Actors.Grains.Workers;

public class AgentWorkerGrainTests
{
    private static readonly Actor Admin = new() { Subject = "ada", Tenant = new("demo"), Roles = ["admin"] };
    private readonly RecordingChannel _channel = new();

    [Fact]
    public async Task B03_HeartbeatsStop_ViewSaysOfflineFromTheStatedMillisecondOn()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        host.Time.Advance(TimeSpan.FromMilliseconds(44_999));
        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);

        host.Time.Advance(TimeSpan.FromMilliseconds(1));

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Offline);
    }

    [Fact]
    public async Task B04_OrchestratorRestarts_WorkerSilentForTwentySecondsIsNotOffline()
    {
        await using var host = await GrainsHost.StartAsync();
        await host.Worker("worker-a").RegisterWorkerAsync(Registration());
        host.Time.Advance(TimeSpan.FromSeconds(40));
        await host.Worker("worker-a").GetWorkerViewAsync();
        await host.RestartAsync();
        (await host.Worker("worker-a").GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);

        host.Time.Advance(TimeSpan.FromSeconds(20));

        (await host.Worker("worker-a").GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);
    }

    [Fact]
    public async Task ChannelLostWithASession_GracePasses_SessionIsToldOnce()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        await worker.CloseChannelAsync("c1", "connection reset");
        await worker.GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(5));

        (await host.Sessions.Next()).ShouldBe($"1 lost {First}");
    }

    [Fact]
    public async Task ChannelBackWithinGrace_SessionIsToldToSendAgain()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        await worker.CloseChannelAsync("c1", "connection reset");
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(new RecordingChannel()), TransportChannel.Websocket);

        (await host.Sessions.Next()).ShouldBe($"1 back {First}");
    }

    [Fact]
    public async Task ChannelBackAndLost_SessionWhosePlaceIsOnlyReserved_HearsNothing()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        (await worker.ReserveSlotAsync(Place(Second, 2))).Reserved.ShouldBeTrue();
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(new RecordingChannel()), TransportChannel.Websocket);
        (await host.Sessions.Next()).ShouldBe($"1 back {First}");
        await worker.CloseChannelAsync("c2", "connection reset");
        await worker.GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(5));

        // A notification to the other session would appear here, or would have appeared earlier.
        (await host.Sessions.Next()).ShouldBe($"1 lost {First}");
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(2);
    }

    /// <summary>Otherwise a stale cancellation could release a slot that has been reserved again (docs/internals/simulation.md).</summary>
    [Fact]
    public async Task PlaceReservedAgain_GivingTheFirstReservationBack_ChangesNothing()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        var first = await worker.ReserveSlotAsync(Place(Second, 2));
        var again = await worker.ReserveSlotAsync(Place(Second, 2));

        await worker.CancelReservationAsync(Second, first.Reservation);
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(2);

        await worker.CancelReservationAsync(Second, again.Reservation);
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
    }

    /// <summary>Without reconciliation, a slot would leak if the session's release message were lost (docs/internals/simulation.md).</summary>
    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public Task PlaceInUse_ItsSessionIsAskedNowAndThen_SoonerWhenTheWorkerDoesNotNameIt(bool named, int asked) => GrainsHost.Seeded(1, async host =>
    {
        var worker = await Holding(host);
        for (var beat = 0; beat < 9; beat++)
        {
            await worker.RecordHeartbeatAsync(Beat() with { Sessions = named ? [new(new(1), First)] : [] });
            await worker.RecordChannelPongAsync("c1", 1);
            await Task.Delay(TimeSpan.FromSeconds(15), host.Time);
        }

        host.Sessions.All.Count(c => c == $"1 kept {First}").ShouldBe(asked);
        return true;
    });

    [Fact]
    public Task SilentWorkerIsHeardAgain_ItsSessionIsAskedOnce() => GrainsHost.Seeded(1, async host =>
    {
        var worker = await Holding(host);
        for (var ping = 0; ping < 10; ping++)
        {
            await Task.Delay(TimeSpan.FromSeconds(5), host.Time);
            await worker.RecordChannelPongAsync("c1", 1);
        }

        await worker.RecordHeartbeatAsync(Beat() with { Sessions = [new(new(1), First)] });
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);

        host.Sessions.All.ShouldBe([$"1 lost {First}", $"1 back {First}", $"1 kept {First}"]);
        return true;
    });

    [Fact]
    public Task B08_AnotherActivationWroteWhileASessionIsHeld_TheNextOneIsThereAndNoticesTheSilence() => GrainsHost.Seeded(1, async host =>
    {
        var worker = await Holding(host);
        host.Stores.OpenPlaces.Add(new OpenAssignment(First, new(1), new("demo")));
        host.Stores.Faults.Enqueue(AppendOutcome.Conflict);
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        // No further calls reach the worker grain: the worker is silent, and its session has no deadline soon.
        await Task.Delay(TimeSpan.FromSeconds(46), host.Time);

        host.Sessions.All.ShouldBe([$"1 lost {First}"]);
        return true;
    });

    [Fact]
    public async Task LostOrchestratorWhileASessionWasHeld_NewOneFailsItOverAfterAFullGrace()
    {
        await using var host = await GrainsHost.StartAsync();
        await Holding(host);
        host.Stores.OpenPlaces.Add(new OpenAssignment(First, new(1), new("demo")));
        await host.RestartAsync();
        await host.Worker("worker-a").GetWorkerViewAsync();

        host.Time.Advance(TimeSpan.FromSeconds(45));

        (await host.Sessions.Next()).ShouldBe($"1 lost {First}");
    }

    [Fact]
    public async Task Frame_GoesDownTheLatestChannel_AndTheEarlierIsClosed()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        var later = new RecordingChannel();
        await worker.OpenChannelAsync("c2", host.Host.CreateObjectReference<IAgentChannel>(later), TransportChannel.Websocket);

        (await worker.DeliverFrameAsync(Cancel(First))).ShouldBeTrue();

        (await later.Arrived.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeTrue();
        (await _channel.Closed.Task.WaitAsync(TimeSpan.FromSeconds(30))).ShouldContain("replaced");
        GC.KeepAlive(later);
    }

    [Fact]
    public async Task HeartbeatNamesAnUnknownAssignment_ItIsRevoked_TheCurrentOneIsNot()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);

        var reply = await worker.RecordHeartbeatAsync(new AgentHeartbeat { CurrentLoad = 2, Sessions = [new(new(1), First), new(new(2), Second)] });

        reply.Revoked.ShouldBe([Second]);
        reply.State.ShouldBe(WorkerState.Assigned);
    }

    [Fact]
    public async Task HeartbeatSaysWhatWaitsForItsTurn_NothingIsConcludedFromAnOlderOne()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        await worker.RecordHeartbeatAsync(Beat() with { Sessions = [new(new(1), First, Waits: true), new(new(2), Second)] });
        var now = host.Time.GetUtcNow();

        (await worker.IsCommandQueuedAsync(First, now)).ShouldBe(true);
        (await worker.IsCommandQueuedAsync(Second, now - TimeSpan.FromSeconds(1))).ShouldBe(false);
        (await worker.IsCommandQueuedAsync(Second, now)).ShouldBeNull();
    }

    [Fact]
    public async Task NeverRegistered_HeartbeatAndChannel_AreRefused()
    {
        await using var host = await GrainsHost.StartAsync();

        (await host.Worker("w").RecordHeartbeatAsync(Beat())).State.ShouldBeNull();
        (await host.Worker("w").OpenChannelAsync("c", host.Host.CreateObjectReference<IAgentChannel>(_channel), TransportChannel.Websocket)).Refusal!.Code
            .ShouldBe("worker_not_registered");
        (await host.Worker("w").GetWorkerViewAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task B07_SecondCertificate_RefusedAndTheFirstStaysAlsoInTheStore()
    {
        await using var host = await GrainsHost.StartAsync();
        await host.Worker("worker-a").RegisterWorkerAsync(Registration());

        (await host.Worker("worker-a").RegisterWorkerAsync(Registration("key-2"))).Refusal!.Code.ShouldBe("worker_mismatch");

        (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!.Registration.CertificateKey.ShouldBe("key-1");
    }

    [Fact]
    public async Task B08_AnotherActivationWroteFirst_ThisOneIsRefusedAndReadsAnew()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        var record = (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!;
        await host.Stores.SaveWorkerAsync(record with { Version = 2, State = WorkerState.Draining, Reason = "by the other" }, []);

        (await worker.DrainAsync(Admin, "mine")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.DrainAsync(Admin, "mine")).View!.Reason.ShouldBe("by the other");
    }

    [Fact]
    public async Task B09_DrainedWhileHoldingASession_LeavesWhenItEndsAfterAsking()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        (await worker.DrainAsync(Admin, "maintenance")).View!.State.ShouldBe(WorkerState.Draining);
        (await worker.DrainAsync(Admin, "again")).Refusal.ShouldBeNull();
        (await worker.ReserveSlotAsync(Place(Second, 2))).Rule.ShouldBe("draining");
        (await worker.UnregisterAsync()).Refusal!.Code.ShouldBe("worker_has_sessions");

        await worker.ReleaseSlotAsync(First);

        // The unregistration is saved in the background, before the grain handles its next command.
        (await worker.StopDrainingAsync(Admin, "too late")).Refusal!.Code.ShouldBe("worker_not_registered");
        (await host.Directory.ListWorkersAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task StoreUnavailable_DrainIsRefused_PlacesAndChannelStay()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);

        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.DeliverFrameAsync(Cancel(First))).ShouldBeTrue();
        (await worker.GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        (await worker.DrainAsync(Admin, "x")).View!.State.ShouldBe(WorkerState.Draining);
    }

    [Fact]
    public async Task DrainStoredButItsAnswerLost_WhatTheRowSaysCounts()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        host.Stores.LostAnswers = 1;
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        await worker.RecordHeartbeatAsync(Beat());

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Draining);
    }

    /// <summary>
    /// Found by the simulator (seed 150002022): an outage prevented reloading the row, and the worker received sessions while draining.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task B09_DrainOfUnknownOutcome_NobodyGetsAPlaceUntilItIsKnown(bool stored)
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = await Holding(host);
        if (stored) host.Stores.LostAnswers = 1;
        else host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        (await worker.DrainAsync(Admin, "x")).Refusal!.Code.ShouldBe("unavailable");

        (await worker.ReserveSlotAsync(Place(Second, 2))).Rule.ShouldBe("draining");

        await worker.RecordHeartbeatAsync(Beat());
        (await worker.ReserveSlotAsync(Place(Second, 2))).Rule.ShouldBe(stored ? "draining" : null);
    }

    /// <summary>
    /// Reloading a registration that did commit must not discard later heartbeats (found by the simulator's model, seed 143).
    /// </summary>
    [Fact]
    public async Task B03_RegistrationOfUnknownOutcome_DoesNotTakeBackALaterHeartbeat()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        host.Stores.LostAnswers = 1;
        (await worker.RegisterWorkerAsync(Registration() with { Version = "2" })).Refusal!.Code.ShouldBe("unavailable");
        host.Time.Advance(TimeSpan.FromSeconds(10));

        await worker.RecordHeartbeatAsync(Beat());
        await worker.GetWorkerViewAsync();
        host.Time.Advance(TimeSpan.FromSeconds(44));

        (await worker.GetWorkerViewAsync())!.State.ShouldBe(WorkerState.Idle);
    }

    /// <summary>Otherwise the stored state would stay offline until something else changes (found by the simulator's model, seed 31).</summary>
    [Fact]
    public Task WhatWasObserved_CouldNotBeStored_IsStoredWithTheNextHeartbeat() => GrainsHost.Seeded(1, async host =>
    {
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        await Task.Delay(TimeSpan.FromSeconds(46), host.Time);
        (await Row(host)).ShouldBe(WorkerState.Offline);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        await worker.RecordHeartbeatAsync(Beat());
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);
        (await Row(host)).ShouldBe(WorkerState.Offline);

        await worker.RecordHeartbeatAsync(Beat());
        await Task.Delay(TimeSpan.FromSeconds(1), host.Time);

        (await Row(host)).ShouldBe(WorkerState.Idle);
        return true;
    });

    private static async Task<WorkerState> Row(GrainsHost host) => (await host.Stores.LoadWorkerAsync(new WorkerId("worker-a")))!.State;

    [Fact]
    public async Task EveryDecision_LeavesAnAuditRow()
    {
        await using var host = await GrainsHost.StartAsync();
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        await worker.DrainAsync(Admin, "maintenance");
        await worker.StopDrainingAsync(Admin, "done");
        await worker.UnregisterAsync();

        host.Stores.Audit.Select(a => (a.Action, a.Actor)).ShouldBe(
            [("worker.register", "worker:worker-a"), ("worker.drain", "ada"), ("worker.undrain", "ada"), ("worker.unregister", "worker:worker-a")]);
    }

    private static CancelFrame Cancel(AssignmentId assignment) => new() { SessionId = new(1), AssignmentId = assignment, Reason = "test" };

    private async Task<IAgentWorker> Holding(GrainsHost host)
    {
        var worker = host.Worker("worker-a");
        await worker.RegisterWorkerAsync(Registration());
        await worker.OpenChannelAsync("c1", host.Host.CreateObjectReference<IAgentChannel>(_channel), TransportChannel.Websocket);
        (await worker.ReserveSlotAsync(Place(First, 1))).Reserved.ShouldBeTrue();
        (await worker.DeliverFrameAsync(new StepStartedFrame { SessionId = new(1), AssignmentId = First, StepNumber = 1 })).ShouldBeTrue();
        return worker;
    }
}
