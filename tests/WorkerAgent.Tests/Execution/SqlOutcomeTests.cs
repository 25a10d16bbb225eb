using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests <c>connector: sql</c> steps that fail or are interrupted. The reported outcome must match the state of the database server.
/// </summary>
[Collection(nameof(SqlStepFixture))]
[Trait("Tier", "Slow")]
public sealed class SqlOutcomeTests(SqlStepFixture sql)
{
    [Fact]
    public async Task ServerRejectsTimeout_StepRunsWithWarning()
    {
        var alterRole = $"ALTER ROLE CURRENT_USER IN DATABASE \"{await sql.ExecuteScalarAsync("SELECT current_database()")}\"";
        await sql.ExecuteScalarAsync($"CREATE SCHEMA rejecting; CREATE TABLE rejecting.pg_settings (); {alterRole} SET search_path = rejecting, pg_catalog");
        try
        {
            var result = await sql.RunStepAsync(sql.PostgresUrl, "SELECT 1");

            result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Error);
            result.Error.ShouldContain("The server rejected the setting statement_timeout");
        }
        finally
        {
            await sql.ExecuteScalarAsync($"DROP SCHEMA rejecting CASCADE; {alterRole} RESET search_path");
        }
    }

    [MariaDbFact]
    public async Task MariaDbTransaction_ServerHasAnotherDefault_KeepsItsIsolationLevel()
    {
        await sql.MariaDb.ExecuteScalarAsync("SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED");
        try
        {
            var result = await sql.RunStepAsync("--transaction", sql.MariaDbUrl, "SHOW VARIABLES LIKE '%_isolation'");

            result.Output.ShouldContain("READ-COMMITTED", customMessage: result.Error);
        }
        finally
        {
            await sql.MariaDb.ExecuteScalarAsync("SET GLOBAL TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        }
    }

    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task SqlStep_Timeout_CancelsStatementOnServer()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE late (id int)");

        var result = await sql.RunStepAsync(ShortTimeout, CancellationToken.None, sql.PostgresUrl, "INSERT INTO late SELECT 1 FROM pg_sleep(600)");

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), result.Detail);
        result.Detail!.ShouldContain("cancel");
        (await sql.ExecuteScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'INSERT INTO late%' AND state = 'active'")).ShouldBe("0");
    }

    [Fact]
    public async Task SqlStep_Cancelled_RollsBackTransaction()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE stopped (id int)");
        using var cancellation = new CancellationTokenSource();
        var running = sql.RunStepAsync(
            SqlStepFixture.DefaultTimeout, cancellation.Token, "--transaction", sql.PostgresUrl, "INSERT INTO stopped VALUES (1)", ";", "SELECT 'stopped', pg_sleep(600)");
        await sql.WaitForActiveStatementAsync("SELECT ''stopped''%");

        await cancellation.CancelAsync();
        var result = await running;

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), result.Detail);
        result.Detail!.ShouldEndWith("nothing was changed");
        (await sql.ExecuteScalarAsync("SELECT count(*) FROM stopped")).ShouldBe("0");
    }

    [Fact]
    public async Task SqlStep_ConnectionLostDuringStatement_ReportsUnknown()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE lost (id int)");
        using var proxy = sql.CreatePostgresProxy();
        var running = sql.RunStepAsync(sql.GetPostgresUrl(proxy), "INSERT INTO lost SELECT 1 FROM pg_sleep(600)");
        await sql.WaitForActiveStatementAsync("INSERT INTO lost%");

        proxy.DropConnections();
        var result = await running;

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost), result.Detail);
    }

    [Theory]
    [InlineData(true, StepOutcome.Unknown)]
    [InlineData(false, StepOutcome.Failed)]
    public async Task SqlStep_InterruptedDuringCommit_ReportsUnknownIfDisconnected(bool dropsConnection, StepOutcome outcome)
    {
        var name = dropsConnection ? "cut" : "slow";
        await sql.ExecuteScalarAsync(
            $"""
            CREATE TABLE {name} (id int);
            CREATE FUNCTION {name}_wait() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER wait AFTER INSERT ON {name} DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION {name}_wait()
            """);
        using var proxy = sql.CreatePostgresProxy();
        using var cancellation = new CancellationTokenSource();
        var running = sql.RunStepAsync(SqlStepFixture.DefaultTimeout, cancellation.Token, "--transaction", sql.GetPostgresUrl(proxy), $"INSERT INTO {name} VALUES (1)");
        await sql.WaitForActiveStatementAsync("COMMIT%");

        if (dropsConnection)
            proxy.DropConnections();
        else
            await cancellation.CancelAsync();
        var result = await running;

        result.Outcome.ShouldBe(outcome, result.Detail);
        result.Detail!.ShouldContain(dropsConnection ? "COMMIT" : "nothing was changed");
        // Terminate the backend. The server is slow to notice a lost client, and the other test case would mistake this `COMMIT` for its
        // own.
        await sql.ExecuteScalarAsync("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE query LIKE 'COMMIT%'");
    }

    [Fact]
    public async Task SqlStep_RowSecurityHidesRows_Warns()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE hidden AS SELECT 1 id; ALTER TABLE hidden ENABLE ROW LEVEL SECURITY");

        var result = await sql.RunStepAsync(sql.PostgresUrl + "?options=-c%20role%3Dpg_write_all_data", "UPDATE hidden SET id = 2");

        result.Error.ShouldMention("row-level security ... hidden");
        result.Error.ShouldContain("0 rows changed");
    }

    [Fact]
    public async Task SqlStep_DatabaseUnreachable_ReportsNotRun()
    {
        using var proxy = sql.CreatePostgresProxy();
        proxy.Dispose();

        var result = await sql.RunStepAsync(sql.GetPostgresUrl(proxy), "SELECT 1");

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
    }

    [Theory]
    [InlineData(true, "CREATE INDEX CONCURRENTLY once_pkey ON once (id)")]
    [InlineData(true, "BEGIN; INSERT INTO once VALUES (1); INSERT INTO once VALUES (1); COMMIT")]
    [InlineData(false, "INSERT INTO once VALUES (1)", ";", "INSERT INTO once VALUES (1)")]
    [InlineData(false, "BEGIN; INSERT INTO once VALUES (1); COMMIT; SELECT 1 / 0")]
    public async Task SqlStep_Fails_ReportsWhetherItChangedAnything(bool isUnchanged, params string[] statements)
    {
        await sql.ExecuteScalarAsync("DROP TABLE IF EXISTS once; CREATE TABLE once (id int PRIMARY KEY)");

        var result = (await sql.RunStepAsync([sql.PostgresUrl, .. statements])).Execution;

        (result.ExitCode, result.IsUnchanged, result.IsPartial).ShouldBe((1, isUnchanged, !isUnchanged));
        (await sql.ExecuteScalarAsync("SELECT count(*) FROM once") == "0").ShouldBe(isUnchanged);
    }

    [MariaDbTheory]
    [InlineData(true, "InnoDB", "ALTER TABLE once ADD id int")]
    [InlineData(true, "InnoDB", "INSERT INTO once VALUES (1), (1)")]
    [InlineData(false, "MyISAM", "INSERT INTO once VALUES (1), (1)")]
    [InlineData(false, "Aria", "BEGIN; INSERT INTO once VALUES (1), (1); COMMIT")]
    [InlineData(false, "InnoDB", "INSERT INTO once VALUES (1); INSERT INTO once VALUES (1)")]
    public async Task SqlStep_FailsOnMariaDb_ReportsWhetherItChangedAnything(bool isUnchanged, string engine, string statement)
    {
        await sql.MariaDb.ExecuteScalarAsync($"CREATE OR REPLACE TABLE once (id int PRIMARY KEY) ENGINE={engine}");

        var result = (await sql.RunStepAsync(sql.MariaDbUrl, statement)).Execution;

        (result.ExitCode, result.IsUnchanged, result.IsPartial).ShouldBe((1, isUnchanged, !isUnchanged));
        (await sql.MariaDb.ExecuteScalarAsync("SELECT count(*) FROM once") == "0").ShouldBe(isUnchanged);
    }

    [MariaDbFact]
    public async Task SqlStep_MariaDbTimeout_CancelsStatementOnServer()
    {
        await sql.MariaDb.ExecuteScalarAsync("CREATE TABLE late (id int)");

        var result = await sql.RunStepAsync(ShortTimeout, CancellationToken.None, sql.MariaDbUrl, "INSERT INTO late SELECT SLEEP(600)");

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), result.Detail);
        (await sql.MariaDb.ExecuteScalarAsync("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT INTO late%'")).ShouldBe("0");
        (await sql.MariaDb.ExecuteScalarAsync("SELECT COUNT(*) FROM late")).ShouldBe("0");
    }

    [MariaDbTheory]
    [InlineData("INSERT INTO kept (id) VALUES (1)", "nothing was changed")]
    [InlineData("ALTER TABLE kept ADD name text", "earlier auto-committed changes remain in effect")]
    [InlineData("INSERT INTO plain VALUES (1)", "earlier auto-committed changes remain in effect")]
    public async Task SqlStep_MariaDbTransactionFails_ReportsWhetherChangesRemain(string secondStatement, string expectedMessage)
    {
        await sql.MariaDb.ExecuteScalarAsync("CREATE OR REPLACE TABLE kept (id int)");
        await sql.MariaDb.ExecuteScalarAsync("CREATE OR REPLACE TABLE plain (id int) ENGINE=MyISAM");

        var result = await sql.RunStepAsync("--transaction", sql.MariaDbUrl, "INSERT INTO kept (id) VALUES (0)", ";", secondStatement, ";", "SELECT * FROM nowhere");

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Error.ShouldContain($"Table 'shop.nowhere' doesn't exist; {expectedMessage}\n");
    }
}
