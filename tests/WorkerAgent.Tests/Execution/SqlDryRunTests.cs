using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests SQL dry runs, which show what statements would change, on a real PostgreSQL and a real MariaDB.</summary>
[Collection(nameof(SqlStepFixture))]
[Trait("Tier", "Slow")]
public sealed class SqlDryRunTests(SqlStepFixture sql)
{
    [Fact]
    public async Task DryRun_Update_ReportsRowCountWithoutCommitting()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE carts (id int, open bool); INSERT INTO carts VALUES (1, true), (2, true), (3, false)");
        string[] arguments = ["--dry-run", sql.PostgresUrl, "UPDATE carts SET open = false WHERE open", ";", "SELECT count(*) AS left_open FROM carts WHERE open"];

        var first = await sql.RunStepAsync(arguments);
        await sql.ExecuteScalarAsync("UPDATE carts SET open = false WHERE id = 1");
        var second = await sql.RunStepAsync(arguments);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail + first.Error);
        first.Output.ShouldStartWith("2 rows changed\n");
        first.Output.ShouldContain("0");
        second.Output.ShouldStartWith("1 rows changed\n");
        (await sql.ExecuteScalarAsync("SELECT count(*) FROM carts WHERE open")).ShouldBe("1");
    }

    /// <summary>A dry run uses a short lock timeout, so that it does not block other transactions for long.</summary>
    [Fact]
    public async Task DryRun_RowLocked_FailsWithLockTimeout()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE held (id int); INSERT INTO held VALUES (1)");
        using var cancellation = new CancellationTokenSource();
        var lockHolder = sql.RunStepAsync(SqlStepFixture.DefaultTimeout, cancellation.Token, "--transaction", sql.PostgresUrl, "DELETE FROM held", ";", "SELECT 'holds', pg_sleep(600)");
        await sql.WaitForActiveStatementAsync("SELECT ''holds''%");

        var result = await sql.RunStepAsync("--dry-run", sql.PostgresUrl, "UPDATE held SET id = 2");
        await cancellation.CancelAsync();
        await lockHolder;

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Error.ShouldContain("lock timeout");
    }

    [Fact]
    public async Task DryRun_DeferredConstraintViolated_Fails()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE late_check (id int UNIQUE DEFERRABLE INITIALLY DEFERRED); INSERT INTO late_check VALUES (1)");

        var result = await sql.RunStepAsync("--dry-run", sql.PostgresUrl, "INSERT INTO late_check VALUES (1)");

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Error.ShouldContain("duplicate key");
        (await sql.ExecuteScalarAsync("SELECT count(*) FROM late_check")).ShouldBe("1");
    }

    /// <summary>The parser detects an explicit <c>COMMIT</c>. A disguised commit can be detected only from the server's state.</summary>
    [Fact]
    public async Task DryRun_StatementEndsTransaction_Fails()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE ended (id int)");

        var result = await sql.RunStepAsync("--dry-run", sql.PostgresUrl, "INSERT INTO ended VALUES (1); -- x\nEND");

        result.Outcome.ShouldBe(StepOutcome.Failed, result.Output);
        result.Error.ShouldContain("in effect");
    }

    [Fact]
    public async Task DryRun_TimeZoneChanged_IsNotMistakenForCommit()
    {
        var result = await sql.RunStepAsync("--dry-run", sql.PostgresUrl, "SET TIME ZONE 'Asia/Tokyo'", ";", "SET datestyle = 'German'", ";", "SELECT 1");

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Output + result.Error);
    }

    [MariaDbFact]
    public async Task DryRun_MariaDb_RollsBackChanges()
    {
        (await sql.RunStepAsync(sql.MariaDbUrl, "CREATE TABLE dry (id int) ENGINE=InnoDB", ";", "INSERT INTO dry VALUES (1)")).Outcome.ShouldBe(StepOutcome.Succeeded);

        var result = await sql.RunStepAsync("--dry-run", sql.MariaDbUrl, "DELETE FROM dry");
        var remaining = await sql.RunStepAsync(sql.MariaDbUrl, "SELECT count(*) FROM dry");

        (result.Outcome, result.Output).ShouldBe((StepOutcome.Succeeded, "1 rows changed\n"), result.Detail + result.Error);
        remaining.Output.ShouldContain("1");
    }
}
