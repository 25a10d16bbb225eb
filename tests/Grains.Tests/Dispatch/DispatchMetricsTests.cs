using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Grains.Dispatch.DispatchGiven;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Tests the queue metrics for operators: length, age, and why the closest matching worker cannot take each session.</summary>
public class DispatchMetricsTests
{
    private readonly PendingDispatchQueue _queue = new();
    private readonly WorkerRoster _roster = new();

    [Fact]
    public void NoWorkerAtAll_IsTheReason()
    {
        _queue.Add(new PendingDispatch(Request(1, 1, "shell")));

        var stand = QueueSnapshot.Capture(_queue, _roster, T0);

        (stand.QueuedCount, stand.OldestQueuedAt).ShouldBe((1, Request().QueuedAt));
        stand.UnmatchedByRule.ShouldBe([new("no_workers", 1)]);
    }

    [Fact]
    public void NearestWorker_GivesTheReason_NotTheOneThatLacksEverything()
    {
        _queue.Add(new PendingDispatch(Request(1, 1, "shell")));
        _roster.UpdateWorker(Worker("far") with { Capabilities = [] });
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["capabilities"]);

        _roster.UpdateWorker(Worker("near") with { Transport = null });
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["no_channel"]);

        _roster.UpdateWorker(Worker("fits"));
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["full"]);
    }
}
