using Cavra.Actors.Domain.Tests.Workers;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Grains.Dispatch;

public class DispatchGrainTests
{
    [Fact]
    public async Task RequestWorker_FreeSlot_ReturnsSameOfferOnRepeat()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1");

        var first = await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest());
        var again = await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest());

        (first.Worker!.Value.Value, first.Transport).ShouldBe(("w1", TransportChannel.Websocket));
        again.ShouldBe(first);
        (await host.GetWorker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        GC.KeepAlive(channel);
    }

    /// <summary>
    /// On a newly started cluster, the first two messages to a grain can be reordered. The worker would then appear to have no channel for
    /// a minute.
    /// </summary>
    [Fact]
    public async Task ReportWorkerChange_OutOfOrder_KeepsNewerView()
    {
        await using var host = await GrainTestHost.StartAsync();

        await host.Directory.ReportWorkerChangeAsync(CreateWorkerView("w1") with { AsOf = T0.AddTicks(1) });
        await host.Directory.ReportWorkerChangeAsync(CreateWorkerView("w1") with { AsOf = T0, Transport = null });

        (await host.Directory.WatchWorkersAsync("nobody")).ShouldHaveSingleItem().Transport.ShouldBe(TransportChannel.Websocket);
    }

    [Fact]
    public async Task RequestWorker_NoWorkers_QueuesUntilWorkerConnects()
    {
        await using var host = await GrainTestHost.StartAsync();
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest())).QueuePosition.ShouldBe(1);

        var channel = await host.ConnectWorkerAsync("w1");

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("1 nudge");
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest())).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task ReleaseSlot_SessionsQueued_OffersSlotToOldest()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1");
        var held = await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1));
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(3))).QueuePosition.ShouldBe(1);
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker.ShouldBeNull();

        await host.GetWorker("w1").ReleaseSlotAsync(AssignmentId.ForSession(new(1), 1));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("2 nudge");
        held.Worker.ShouldNotBeNull();
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker!.Value.Value.ShouldBe("w1");
        (await host.GetDispatcher().ExplainWaitAsync(CreateDispatchRequest(3))).QueuePosition.ShouldBe(1);
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task MarkWaiting_WorkerFull_OffersSlotToOldestQueuedSession()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1", maxWaiting: 1);
        await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1));
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker.ShouldBeNull();

        await host.GetWorker("w1")
            .UpdateAssignmentAsync(new(new(1), AssignmentId.ForSession(new(1), 1), IsRunning: false, AwaitsPeople: true, [], HasFiles: true));

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("2 nudge");
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task RequestWorker_OlderSessionUnmatched_DoesNotBlockNewerOnes()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1", 1, 0, "shell");
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1, 1, "rare"))).Worker.ShouldBeNull();

        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2, 1, "shell"))).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task WithdrawRequest_UnusedOffer_ReleasesSlot()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1");
        await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1));

        await host.GetDispatcher().WithdrawRequestAsync(new(1));

        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker.ShouldNotBeNull();
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task WithdrawRequest_OfferNeverFetched_FreesSlotForNextSession()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1));
        var channel = await host.ConnectWorkerAsync("w1");
        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("1 nudge");
        await host.GetDispatcher().WithdrawRequestAsync(new(1));
        (await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(2))).Worker.ShouldNotBeNull();
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task RequestWorker_NewFence_ReplacesPreviousReservation()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1");
        await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1, fence: 1));

        var second = await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(1, fence: 2));

        second.Worker.ShouldNotBeNull();
        (await host.GetWorker("w1").GetWorkerViewAsync())!.Assignments.Select(a => a.AssignmentId).ShouldBe([AssignmentId.ForSession(new(1), 2)]);
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task ExplainWait_NoMatch_ListsFirstUnmetRuleOfTenantsWorkers()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1", 1, 0, "shell");
        var other = await host.ConnectWorkerAsync("w2", 1, 0, "shell", "rare");
        await host.GetWorker("w3").RegisterWorkerAsync(WorkerTestData.CreateRegistration() with { Tenants = [new("other")] });
        await host.GetWorker("w2").DrainAsync(new Actor { Subject = "ada", Tenant = new("demo") }, "maintenance");

        var explanation = await host.GetDispatcher().ExplainWaitAsync(CreateDispatchRequest(1, 1, "rare"));

        explanation.Workers.Select(w => (w.WorkerId.Value, w.Fits, w.Rule))
            .ShouldBe([("w1", false, "capabilities"), ("w2", false, "draining")], ignoreOrder: true);
        GC.KeepAlive((channel, other));
    }

    [Fact]
    public async Task RequestWorker_RepeatedOnNewDispatcher_ReusesReservation()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1");
        await host.GetDispatcher("demo/dev").RequestWorkerAsync(CreateDispatchRequest(1));

        // This dispatcher has no record of the offer. The worker's reservation is idempotent, so the session gets the same slot.
        var reply = await host.GetDispatcher("demo/dev2").RequestWorkerAsync(CreateDispatchRequest(1));

        reply.Worker!.Value.Value.ShouldBe("w1");
        (await host.GetWorker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        GC.KeepAlive(channel);
    }
}
