using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Dispatch.DispatchGiven;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Runs whole clusters under a seeded scheduler, so any failure can be reproduced from its seed.</summary>
public class DispatchRaceTests
{
    private const int Sessions = 12;

    [Fact]
    public async Task ManySessionsFewPlacesTwoDispatchers_AnyOrder_EveryoneIsServedAndNothingIsLeftOver()
    {
        for (var seed = 0; seed < 150; seed++) (await GrainsHost.Seeded(seed, host => Serve(host, seed))).ShouldBe(Sessions);
    }

    private static async Task<int> Serve(GrainsHost host, int seed)
    {
        var random = new Random(seed);
        var channels = new[] { await host.Connect("w1"), await host.Connect("w2", 2) };
        var keepAlive = KeepAlive(host);

        var served = await Task.WhenAll(
            Enumerable.Range(1, Sessions).Select(s => Live(host, s, s % 3 == 0 ? "demo/dev2" : "demo/dev", random.Next(0, 4) == 0))
        );

        // The clock advances only when nothing can run. A forgotten session would have waited five seconds for housekeeping.
        (host.Time.GetUtcNow() - host.Time.Start).ShouldBeLessThan(TimeSpan.FromSeconds(5), $"seed {seed}");
        foreach (var id in new[] { "w1", "w2" })
        {
            var view = (await host.Worker(id).GetWorkerViewAsync())!;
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
    private static async Task<int> Live(GrainsHost host, int session, string key, bool changesItsMind)
    {
        var fence = 1;
        while (true)
        {
            var reply = await host.Dispatch(key).RequestWorkerAsync(Request(session, fence));
            if (reply.Worker is { } worker)
            {
                var assignment = AssignmentId.ForSession(new(session), fence);
                if (changesItsMind)
                {
                    changesItsMind = false;
                    await host.Dispatch(key).WithdrawRequestAsync(new(session));
                    fence++;
                    continue;
                }

                (
                    await host.Worker(worker.Value)
                        .DeliverFrameAsync(
                            new StepStartedFrame
                            {
                                SessionId = new(session),
                                AssignmentId = assignment,
                                StepNumber = 1,
                            }
                        )
                ).ShouldBeTrue();
                var view = (await host.Worker(worker.Value).GetWorkerViewAsync())!;
                view.CurrentLoad.ShouldBeLessThanOrEqualTo(view.MaxConcurrency);
                await host.Worker(worker.Value).ReleaseSlotAsync(assignment);
                return session;
            }

            await host.Sessions.Nudges(session).WaitAsync();
        }
    }

    /// <summary>Sends heartbeats and pongs for the virtual time that the scenario can take.</summary>
    private static async Task KeepAlive(GrainsHost host)
    {
        for (var i = 0; i < 20; i++)
        {
            foreach (var id in new[] { "w1", "w2" })
            {
                await host.Worker(id).RecordHeartbeatAsync(Workers.WorkerGiven.Beat());
                await host.Worker(id).RecordChannelPongAsync("c-" + id, 1);
            }

            var next = new TaskCompletionSource();
            await using var timer = host.Time.CreateTimer(_ => next.SetResult(), null, TimeSpan.FromSeconds(5), Timeout.InfiniteTimeSpan);
            await next.Task;
        }
    }
}
