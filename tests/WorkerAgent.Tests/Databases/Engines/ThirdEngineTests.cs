using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Engines;

/// <summary>Plans and runs steps on an engine that exists only in this folder.</summary>
[Trait("Tier", "Slow")]
public sealed class ThirdEngineTests(RowServerFixture fixture) : IClassFixture<RowServerFixture>
{
    [Fact]
    public async Task RegisteredEngine_Runbook_IsPlannedAndRunWithoutAnEditElsewhere()
    {
        SqlEngines.Register(PlainEngine.Instance);
        DatabaseDrivers.Register(new PlainDriver());
        await fixture.Server.ExecuteAsync("CREATE TABLE orders AS SELECT generate_series(1, 3) AS id, 'new' AS status");
        var rig = new DatabaseStepRig($"plainsql://127.0.0.1:{fixture.Server.Port}/postgres", fixture.Server.Password);
        var steps = rig.Plan("""
            inputs: [{name: status, default: paid}]
            steps:
              - {sql: "UPDATE orders SET status = {{inputs.status}} WHERE id = 2", irreversible: true}
              - {sql: "UPDATE orders SET status = 'lost' WHERE id > 0", max_rows: 2, irreversible: true}
              - {id: found, sql: "SELECT id FROM orders WHERE status = {{inputs.status}}", outputs: [{name: id, column: id}]}
            """);

        var changed = await rig.RunAsync(steps[0]);
        var refused = await rig.RunAsync(steps[1]);
        var found = await rig.RunAsync(steps[2]);

        steps.Select(step => step.Database!.CanWrite).ShouldBe([true, true, false]);
        steps.ShouldAllBe(step => step.OfferedUndo == null);
        changed.Outcome.ShouldBe(StepOutcome.Succeeded, changed.Detail);
        (refused.Outcome, refused.IsUnchanged).ShouldBe((StepOutcome.Failed, true));
        found.Outputs.ShouldHaveSingleItem().Value.ShouldBe("2");
    }
}
