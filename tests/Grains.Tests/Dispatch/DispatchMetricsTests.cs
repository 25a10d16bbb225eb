using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Grains.Dispatch.DispatchGiven;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>What operators see of a queue: how long, since when, and what keeps the nearest worker from taking its sessions.</summary>
public class DispatchMetricsTests
{
    private readonly SessionQueue _queue = new();
    private readonly WorkerRoster _roster = new();

    [Fact]
    public void NoWorkerAtAll_IsTheReason()
    {
        _queue.Add(new SessionNeeds(Request(1, 1, "shell")));

        var stand = QueueSnapshot.Of(_queue, _roster, T0);

        (stand.Waiting, stand.Oldest).ShouldBe((1, Request().QueuedAt));
        stand.Unmatched.ShouldBe([new("no_workers", 1)]);
    }

    [Fact]
    public void NearestWorker_GivesTheReason_NotTheOneThatLacksEverything()
    {
        _queue.Add(new SessionNeeds(Request(1, 1, "shell")));
        _roster.Update(Worker("far") with { Capabilities = [] });
        QueueSnapshot.Of(_queue, _roster, T0).Unmatched.Keys.ShouldBe(["capabilities"]);

        _roster.Update(Worker("near") with { Transport = null });
        QueueSnapshot.Of(_queue, _roster, T0).Unmatched.Keys.ShouldBe(["no_channel"]);

        _roster.Update(Worker("fits"));
        QueueSnapshot.Of(_queue, _roster, T0).Unmatched.Keys.ShouldBe(["full"]);
    }
}
