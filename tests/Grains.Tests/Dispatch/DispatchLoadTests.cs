using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Grains.Dispatch;

public class DispatchLoadTests
{
    private const int CallerCount = 64;
    private const int SessionCount = 3_000;
    private const int FramesPerSession = 4;

    [Fact]
    public async Task Dispatch_MoreCallersThanSlots_ServesAllWithoutLosingFrames()
    {
        await using var host = await GrainTestHost.StartAsync();
        var channel = await host.ConnectWorkerAsync("w1", 4);
        var next = 0;

        // The clock never advances, so housekeeping cannot hide a leaked slot.
        await Task.WhenAll(
                Enumerable
                    .Range(0, CallerCount)
                    .Select(_ =>
                        Task.Run(async () =>
                        {
                            for (var session = Interlocked.Increment(ref next); session <= SessionCount; session = Interlocked.Increment(ref next))
                                await SimulateSessionAsync(host, session);
                        })
                    )
            )
            .WaitAsync(TimeSpan.FromMinutes(2));

        for (var frame = 0; frame < SessionCount * FramesPerSession; frame++)
            (await channel.FrameArrived.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeTrue($"frame {frame} arrives");
        (await host.GetWorker("w1").GetWorkerViewAsync())!.CurrentLoad.ShouldBe(0);
        GC.KeepAlive(channel);
    }

    private static async Task SimulateSessionAsync(GrainTestHost host, int session)
    {
        while ((await host.GetDispatcher().RequestWorkerAsync(CreateDispatchRequest(session))).Worker is null)
            await host.Sessions.GetNudgeSignal(session).WaitAsync();
        var assignment = AssignmentId.ForSession(new(session), 1);
        var worker = host.GetWorker("w1");
        for (var frame = 1; frame <= FramesPerSession; frame++)
        {
            var started = new StepStartedFrame { SessionId = new(session), AssignmentId = assignment, StepNumber = frame };
            (await worker.DeliverFrameAsync(started, isRunning: frame % 2 == 0)).ShouldBeTrue();
        }

        await worker.ReleaseSlotAsync(assignment);
    }
}
