using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Dispatch.DispatchGiven;

namespace Cavra.Actors.Grains.Dispatch;

public class DispatchGrainTests
{
    [Fact]
    public async Task WorkerWithRoom_IsOfferedAtOnce_AndTheSameOfferAgain()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1");

        var first = await host.Dispatch().RequestWorkerAsync(Request());
        var again = await host.Dispatch().RequestWorkerAsync(Request());

        (first.Worker!.Value.Value, first.Transport).ShouldBe(("w1", TransportChannel.Websocket));
        again.ShouldBe(first);
        (await host.Worker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        GC.KeepAlive(channel);
    }

    /// <summary>
    /// On a newly started cluster, the first two messages to a grain can be reordered. The worker would then appear to have no channel for
    /// a minute.
    /// </summary>
    [Fact]
    public async Task WorkersNewsOvertakeEachOther_TheLaterViewCounts()
    {
        await using var host = await GrainsHost.StartAsync();

        await host.Directory.ReportWorkerChangeAsync(Worker("w1") with { AsOf = T0.AddTicks(1) });
        await host.Directory.ReportWorkerChangeAsync(Worker("w1") with { AsOf = T0, Transport = null });

        (await host.Directory.WatchWorkersAsync("nobody")).ShouldHaveSingleItem().Transport.ShouldBe(TransportChannel.Websocket);
    }

    [Fact]
    public async Task NobodyThere_SessionWaits_AndIsNudgedWhenAWorkerComes()
    {
        await using var host = await GrainsHost.StartAsync();
        (await host.Dispatch().RequestWorkerAsync(Request())).QueuePosition.ShouldBe(1);

        var channel = await host.Connect("w1");

        (await host.Sessions.Next()).ShouldBe("1 nudge");
        (await host.Dispatch().RequestWorkerAsync(Request())).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task FullWorker_PlaceFreed_OldestSessionIsOfferedIt()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1");
        var held = await host.Dispatch().RequestWorkerAsync(Request(1));
        (await host.Dispatch().RequestWorkerAsync(Request(3))).QueuePosition.ShouldBe(1);
        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker.ShouldBeNull();

        await host.Worker("w1").ReleaseSlotAsync(AssignmentId.ForSession(new(1), 1));

        (await host.Sessions.Next()).ShouldBe("2 nudge");
        held.Worker.ShouldNotBeNull();
        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker!.Value.Value.ShouldBe("w1");
        (await host.Dispatch().ExplainWaitAsync(Request(3))).QueuePosition.ShouldBe(1);
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task FullWorker_ItsSessionWaitsForAPerson_OldestSessionIsOfferedThePlaceAtOnce()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1", maxWaiting: 1);
        await host.Dispatch().RequestWorkerAsync(Request(1));
        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker.ShouldBeNull();

        await host.Worker("w1").MarkWaitingAsync(AssignmentId.ForSession(new(1), 1), true);

        (await host.Sessions.Next()).ShouldBe("2 nudge");
        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task SessionThatNobodyFits_DoesNotHoldUpYoungerOnes()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1", 1, 0, "shell");
        (await host.Dispatch().RequestWorkerAsync(Request(1, 1, "rare"))).Worker.ShouldBeNull();

        (await host.Dispatch().RequestWorkerAsync(Request(2, 1, "shell"))).Worker!.Value.Value.ShouldBe("w1");
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task Withdrawn_UnusedOfferIsGivenBack()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1");
        await host.Dispatch().RequestWorkerAsync(Request(1));

        await host.Dispatch().WithdrawRequestAsync(new(1));

        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker.ShouldNotBeNull();
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task OfferNeverFetched_GoesToTheNextOne()
    {
        await using var host = await GrainsHost.StartAsync();
        await host.Dispatch().RequestWorkerAsync(Request(1));
        var channel = await host.Connect("w1");
        (await host.Sessions.Next()).ShouldBe("1 nudge");
        await host.Dispatch().WithdrawRequestAsync(new(1));
        (await host.Dispatch().RequestWorkerAsync(Request(2))).Worker.ShouldNotBeNull();
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task NextAttempt_GetsANewPlace_TheOldOneIsNotHeldTwice()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1");
        await host.Dispatch().RequestWorkerAsync(Request(1, fence: 1));

        var second = await host.Dispatch().RequestWorkerAsync(Request(1, fence: 2));

        second.Worker.ShouldNotBeNull();
        (await host.Worker("w1").GetWorkerViewAsync())!.Assignments.Select(a => a.AssignmentId).ShouldBe([AssignmentId.ForSession(new(1), 2)]);
        GC.KeepAlive(channel);
    }

    [Fact]
    public async Task Why_NamesTheFirstRuleOfEachWorker_AndNoOtherTenantsWorkers()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1", 1, 0, "shell");
        var other = await host.Connect("w2", 1, 0, "shell", "rare");
        await host.Worker("w3").RegisterWorkerAsync(Workers.WorkerGiven.Registration() with { Tenants = [new("other")] });
        await host.Worker("w2").DrainAsync(new Actor { Subject = "ada", Tenant = new("demo") }, "maintenance");

        var why = await host.Dispatch().ExplainWaitAsync(Request(1, 1, "rare"));

        why.Workers.Select(w => (w.WorkerId.Value, w.Fits, w.Rule))
            .ShouldBe([("w1", false, "capabilities"), ("w2", false, "draining")], ignoreOrder: true);
        GC.KeepAlive((channel, other));
    }

    [Fact]
    public async Task DispatcherBeginsAnew_SessionAsksAgain_PlaceIsTheSame()
    {
        await using var host = await GrainsHost.StartAsync();
        var channel = await host.Connect("w1");
        await host.Dispatch("demo/dev").RequestWorkerAsync(Request(1));

        // This dispatcher has no record of the offer. The worker's reservation is idempotent, so the session gets the same slot.
        var reply = await host.Dispatch("demo/dev2").RequestWorkerAsync(Request(1));

        reply.Worker!.Value.Value.ShouldBe("w1");
        (await host.Worker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(1);
        GC.KeepAlive(channel);
    }
}
