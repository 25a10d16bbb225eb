using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Tests the queue metrics for operators: length, age, and why the closest matching worker cannot take each session.</summary>
public class QueueSnapshotTests
{
    private readonly PendingDispatchQueue _queue = new();
    private readonly WorkerRoster _roster = new();

    [Fact]
    public void Capture_NoWorkers_ReportsNoWorkersReason()
    {
        _queue.Add(new PendingDispatch(CreateDispatchRequest(1, 1, "shell")));

        var snapshot = QueueSnapshot.Capture(_queue, _roster, T0);

        (snapshot.QueuedCount, snapshot.OldestQueuedAt).ShouldBe((1, CreateDispatchRequest().QueuedAt));
        snapshot.UnmatchedByRule.ShouldBe([new("no_workers", 1)]);
    }

    [Fact]
    public void Capture_SeveralWorkers_ReportsReasonOfClosestMatch()
    {
        _queue.Add(new PendingDispatch(CreateDispatchRequest(1, 1, "shell")));
        _roster.UpdateWorker(CreateWorkerView("far") with { Capabilities = [] });
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["capabilities"]);

        _roster.UpdateWorker(CreateWorkerView("near") with { Transport = null });
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["no_channel"]);

        _roster.UpdateWorker(CreateWorkerView("fits"));
        QueueSnapshot.Capture(_queue, _roster, T0).UnmatchedByRule.Keys.ShouldBe(["full"]);
    }
}
