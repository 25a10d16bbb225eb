using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// A worker status that an isolated server wrote during a split brain must not be reported as a violation by the next server.
/// </summary>
public class ModelFeedTests
{
    private const string Worker = "worker-1";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void WorkerStatus_OfflineSoonAfterHeartbeat_IsAllowedOnlyInSplitBrain(bool isSplitBrain)
    {
        using var context = new SimulationContext(1, SimulationScope.Full);
        context.Model.OnWorkerRegistered(Worker, capacity: 1);
        context.Time.Advance(TimeSpan.FromMinutes(5));
        context.Model.OnHeartbeat(Worker, context.Time.GetUtcNow());
        if (isSplitBrain) context.GroundTruth.SplitUntil = context.Time.GetUtcNow();
        context.Time.Advance(TimeSpan.FromSeconds(5));
        var unhealthyAt = context.Time.GetUtcNow();

        context.Model.OnWorkerStored(CreateWorkerRecord(WorkerState.Draining, unhealthyAt));
        context.Time.Advance(TimeSpan.FromMinutes(5));
        context.Model.OnWorkerStored(CreateWorkerRecord(WorkerState.Offline, unhealthyAt));

        if (isSplitBrain) context.Violations.ShouldBeEmpty();
        else context.Violations.ShouldHaveSingleItem().ShouldContain("offline 5.000 s after it was heard");
    }

    private static WorkerRecord CreateWorkerRecord(WorkerState state, DateTimeOffset unhealthyAt) => new()
    {
        WorkerId = new(Worker),
        Version = 1,
        Registration = new() { WorkerId = Worker, Capabilities = ["shell"], NetworkSegment = "local", Environments = [TargetEnvironment.Dev] },
        State = state,
        RegisteredAt = unhealthyAt,
        UpdatedAt = unhealthyAt,
        LastUnhealthyAt = unhealthyAt,
        Registered = true,
    };
}
