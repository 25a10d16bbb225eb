using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Databases.Rows;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Engines;

/// <summary>Runs the same database steps through each built-in driver.</summary>
[Trait("Tier", "Slow")]
[Collection(nameof(SqlStepFixture))]
public sealed class DatabaseStepTests(SqlStepFixture fixture, RowServerFixture postgres) : IClassFixture<RowServerFixture>
{
    private const string Table = "CREATE TABLE tickets (id int PRIMARY KEY, status text); INSERT INTO tickets VALUES (1, 'new'), (2, 'done')";

    [Fact]
    public async Task Postgres_Steps_KeepTheirResultsAndOutcomes()
    {
        await postgres.Server.ExecuteAsync($"{Table}; ALTER TABLE tickets OWNER TO writer");
        var rig = new DatabaseStepRig($"postgresql://127.0.0.1:{postgres.Server.Port}/postgres", postgres.Server.Password);

        await CheckStepsAsync(rig, maintenance: "VACUUM tickets", setting: "SHOW lock_timeout", defaultValue: "0");
    }

    [MariaDbFact]
    public async Task MariaDb_Steps_KeepTheirResultsAndOutcomes()
    {
        await fixture.MariaDb.ExecuteScalarAsync(
            $"CREATE DATABASE steps; USE steps; {Table}; CREATE OR REPLACE USER writer IDENTIFIED BY 'correct-horse'; GRANT ALL ON *.* TO writer");
        var rig = new DatabaseStepRig($"mariadb://127.0.0.1:{new Uri(fixture.MariaDbUrl).Port}/steps?sslmode=disable", "correct-horse");

        await CheckStepsAsync(rig, maintenance: "OPTIMIZE TABLE tickets", setting: "SELECT @@innodb_lock_wait_timeout", defaultValue: "50");
    }

    private static async Task CheckStepsAsync(DatabaseStepRig rig, string maintenance, string setting, string defaultValue)
    {
        var steps = rig.Plan($$"""
            steps:
              - id: close
                sql: UPDATE tickets SET status = 'done' WHERE id > 0; SELECT max(id) AS last FROM tickets
                expect: {stdout_matches: '^2 rows changed\n1 row$'}
                outputs: [{name: last, column: last}]
              - {sql: "UPDATE tickets SET status = 'lost' WHERE id = 1; INSERT INTO tickets VALUES (2, '')", irreversible: true}
              - {sql: {{maintenance}}, irreversible: true}
              - {sql: '\conninfo'}
              - {sql: "SELECT status FROM tickets WHERE id = 1; {{setting}}"}
            """);

        var saved = await rig.RunAsync(steps[0] with { OfferedUndo = new(Reversal.Exact, 60) });
        var failed = await rig.RunAsync(steps[1]);
        StepExecutionResult[] others = [await rig.RunAsync(steps[2]), await rig.RunAsync(steps[3]), await rig.RunAsync(steps[4])];

        saved.Outcome.ShouldBe(StepOutcome.Succeeded, saved.Detail);
        saved.Outputs.ShouldHaveSingleItem().Value.ShouldBe("2");
        saved.Findings.ShouldNotBeNull().Loss.ShouldBeNull();
        failed.IsUnchanged.ShouldBeTrue(failed.Detail);
        failed.Detail.ShouldNotBeNull().ShouldContain("constraint violation");
        others.Where(result => result.Outcome != StepOutcome.Succeeded).Select(result => result.Detail).ShouldBeEmpty();
        string.Join(' ', rig.Pages[^1].Tables.Select(table => table.Rows[0][0])).ShouldBe($"done {defaultValue}");
    }
}
