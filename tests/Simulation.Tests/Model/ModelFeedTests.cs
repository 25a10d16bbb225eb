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
    public void WorkerHeardAndHeldToBeOffline_ShownOnlyWhenItsDrainEnds_IsRightOnlyFromOneOfTwoHosts(bool twoHosts)
    {
        using var run = new RunContext(1, RunScope.Whole);
        run.Model.Registers(Worker, room: 1);
        run.Time.Advance(TimeSpan.FromMinutes(5));
        run.Model.Heard(Worker, run.Time.GetUtcNow());
        if (twoHosts) run.Sight.SplitUntil = run.Time.GetUtcNow();
        run.Time.Advance(TimeSpan.FromSeconds(5));
        var found = run.Time.GetUtcNow();

        run.Model.Stores(Row(WorkerState.Draining, found));
        run.Time.Advance(TimeSpan.FromMinutes(5));
        run.Model.Stores(Row(WorkerState.Offline, found));

        if (twoHosts) run.Violations.ShouldBeEmpty();
        else run.Violations.ShouldHaveSingleItem().ShouldContain("offline 5.000 s after it was heard");
    }

    private static WorkerRecord Row(WorkerState state, DateTimeOffset found) => new()
    {
        WorkerId = new(Worker),
        Version = 1,
        Registration = new() { WorkerId = Worker, Capabilities = ["shell"], NetworkSegment = "local", Environments = [TargetEnvironment.Dev] },
        State = state,
        RegisteredAt = found,
        UpdatedAt = found,
        LastUnhealthyAt = found,
        Registered = true,
    };
}
