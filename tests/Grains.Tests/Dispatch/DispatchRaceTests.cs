using Cavra.Actors.Domain.Tests.Workers;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Runs whole clusters under a seeded scheduler, so any failure can be reproduced from its seed.</summary>
public class DispatchRaceTests
{
    private const int SessionCount = 12;

    [Fact]
    public async Task Dispatch_TwoDispatchersInAnyOrder_ServesAllWithoutLeakingSlots()
    {
        for (var seed = 0; seed < 150; seed++)
            (await GrainTestHost.RunSeededAsync(seed, host => ServeAllSessionsAsync(host, seed))).ShouldBe(SessionCount);
    }

    [Fact]
    public async Task Dispatch_RosterOverstatesFreeSlots_ServesOldestSessionsInAnyOrder()
    {
        for (var seed = 0; seed < 50; seed++)
            (await GrainTestHost.RunSeededAsync(seed, ServeQueueFromStaleRosterAsync)).ShouldBe([1, 2], $"seed {seed}");
    }

    /// <summary>Queues four sessions for a worker that appears to have four free slots but has two. Returns the sessions that got one.</summary>
    private static async Task<long[]> ServeQueueFromStaleRosterAsync(GrainTestHost host)
    {
        var channels = new[] { await host.ConnectWorkerAsync("w1", 2), await host.ConnectWorkerAsync("w2", 1) };
        await host.GetWorker("w2").ReserveSlotAsync(new(new(9), new("demo"), AssignmentId.ForSession(new(9), 1), "demo/other"));
        var dispatcher = host.GetDispatcher();
        var views = new[] { CreateWorkerView("w1") with { MaxConcurrency = 4 }, CreateWorkerView("w2") with { MaxConcurrency = 4 } };
        var later = host.Time.GetUtcNow().AddHours(1);
        foreach (var view in views) await dispatcher.OnWorkerUpdatedAsync(view with { Transport = null, AsOf = later });
        await WaitUntilIdleAsync(host);
        foreach (var session in (long[])[1, 2, 3, 4]) (await dispatcher.RequestWorkerAsync(CreateDispatchRequest(session))).Worker.ShouldBeNull();

        // The full worker comes first, so the oldest session is refused there while newer ones already try the other worker.
        await Task.WhenAll(Enumerable.Reverse(views).Select(view => dispatcher.OnWorkerUpdatedAsync(view with { AsOf = later.AddHours(1) })));
        await WaitUntilIdleAsync(host);

        GC.KeepAlive(channels);
        (await host.GetWorker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(2);
        return [.. ((long[])[1, 2, 3, 4]).Where(session => host.Sessions.GetNudgeSignal(session).CurrentCount > 0)];
    }

    // The virtual clock advances only when nothing can run.
    private static Task WaitUntilIdleAsync(GrainTestHost host) => Task.Delay(TimeSpan.FromMilliseconds(1), host.Time);

    private static async Task<int> ServeAllSessionsAsync(GrainTestHost host, int seed)
    {
        var random = new Random(seed);
        var channels = new[] { await host.ConnectWorkerAsync("w1"), await host.ConnectWorkerAsync("w2", 2) };
        var keepAlive = KeepWorkersAliveAsync(host);

        var served = await Task.WhenAll(
            Enumerable.Range(1, SessionCount).Select(s => SimulateSessionAsync(host, s, s % 3 == 0 ? "demo/dev2" : "demo/dev", random.Next(0, 4) == 0))
        );

        // The clock advances only when nothing can run. A forgotten session would have waited five seconds for housekeeping.
        (host.Time.GetUtcNow() - host.Time.Start).ShouldBeLessThan(TimeSpan.FromSeconds(5), $"seed {seed}");
        foreach (var id in new[] { "w1", "w2" })
        {
            var view = (await host.GetWorker(id).GetWorkerViewAsync())!;
            view.Assignments.ShouldBeEmpty($"seed {seed}");
        }

        await keepAlive;
        GC.KeepAlive(channels);
        return served.Length;
    }

    /// <summary>
    /// Simulates one session: requests a worker until it gets one, optionally withdraws and requests again, then uses and releases the
    /// slot.
    /// </summary>
    private static async Task<int> SimulateSessionAsync(GrainTestHost host, int session, string key, bool withdrawsOnce)
    {
        var fence = 1;
        while (true)
        {
            var reply = await host.GetDispatcher(key).RequestWorkerAsync(CreateDispatchRequest(session, fence));
            if (reply.Worker is { } worker)
            {
                var assignment = AssignmentId.ForSession(new(session), fence);
                if (withdrawsOnce)
                {
                    withdrawsOnce = false;
                    await host.GetDispatcher(key).WithdrawRequestAsync(new(session));
                    fence++;
                    continue;
                }

                (
                    await host.GetWorker(worker.Value)
                        .DeliverFrameAsync(
                            new StepStartedFrame
                            {
                                SessionId = new(session),
                                AssignmentId = assignment,
                                StepNumber = 1,
                            }
                        )
                ).ShouldBeTrue();
                var view = (await host.GetWorker(worker.Value).GetWorkerViewAsync())!;
                view.CurrentLoad.ShouldBeLessThanOrEqualTo(view.MaxConcurrency);
                await host.GetWorker(worker.Value).ReleaseSlotAsync(assignment);
                return session;
            }

            await host.Sessions.GetNudgeSignal(session).WaitAsync();
        }
    }

    /// <summary>Sends heartbeats and pongs for the virtual time that the scenario can take.</summary>
    private static async Task KeepWorkersAliveAsync(GrainTestHost host)
    {
        for (var i = 0; i < 20; i++)
        {
            foreach (var id in new[] { "w1", "w2" })
            {
                await host.GetWorker(id).RecordHeartbeatAsync(WorkerTestData.CreateHeartbeat());
                await host.GetWorker(id).RecordChannelPongAsync("c-" + id, 1);
            }

            var next = new TaskCompletionSource();
            await using var timer = host.Time.CreateTimer(_ => next.SetResult(), null, TimeSpan.FromSeconds(5), Timeout.InfiniteTimeSpan);
            await next.Task;
        }
    }
}
