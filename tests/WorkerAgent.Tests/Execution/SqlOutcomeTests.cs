using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests <c>connector: sql</c> steps that fail or are interrupted. The reported outcome must match the state of the database server.
/// </summary>
[Collection(nameof(SqlSteps))]
[Trait("Tier", "Slow")]
public sealed class SqlOutcomeTests(SqlSteps sql)
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task StatementOutlivesTheStep_TheServerEndsIt()
    {
        await sql.Ask("CREATE TABLE late (id int)");

        var end = await sql.Run(Short, CancellationToken.None, sql.Postgres, "INSERT INTO late SELECT 1 FROM pg_sleep(600)");

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), end.Detail);
        end.Detail!.ShouldContain("cancel");
        (await sql.Ask("SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'INSERT INTO late%' AND state = 'active'")).ShouldBe("0");
    }

    [Fact]
    public async Task StepIsStopped_TheTransactionIsTakenBack()
    {
        await sql.Ask("CREATE TABLE stopped (id int)");
        using var stop = new CancellationTokenSource();
        var running = sql.Run(
            SqlSteps.Long, stop.Token, "--transaction", sql.Postgres, "INSERT INTO stopped VALUES (1)", ";", "SELECT 'stopped', pg_sleep(600)");
        await sql.Works("SELECT ''stopped''%");

        await stop.CancelAsync();
        var end = await running;

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), end.Detail);
        end.Detail!.ShouldEndWith("nothing was changed");
        (await sql.Ask("SELECT count(*) FROM stopped")).ShouldBe("0");
    }

    [Fact]
    public async Task ConnectionBreaksDuringAStatement_TheOutcomeIsUnknown()
    {
        await sql.Ask("CREATE TABLE lost (id int)");
        using var door = sql.NewDoor();
        var running = sql.Run(sql.PostgresBy(door), "INSERT INTO lost SELECT 1 FROM pg_sleep(600)");
        await sql.Works("INSERT INTO lost%");

        door.Cut();
        var end = await running;

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost), end.Detail);
    }

    [Theory]
    [InlineData(true, StepOutcome.Unknown)]
    [InlineData(false, StepOutcome.Failed)]
    public async Task CommitTakesLong_OnlyTheServerKnowsHowItEnds(bool isCut, StepOutcome outcome)
    {
        var name = isCut ? "cut" : "slow";
        await sql.Ask(
            $"""
            CREATE TABLE {name} (id int);
            CREATE FUNCTION {name}_wait() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER wait AFTER INSERT ON {name} DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION {name}_wait()
            """);
        using var door = sql.NewDoor();
        using var stop = new CancellationTokenSource();
        var running = sql.Run(SqlSteps.Long, stop.Token, "--transaction", sql.PostgresBy(door), $"INSERT INTO {name} VALUES (1)");
        await sql.Works("COMMIT%");

        if (isCut)
            door.Cut();
        else
            await stop.CancelAsync();
        var end = await running;

        end.Outcome.ShouldBe(outcome, end.Detail);
        end.Detail!.ShouldContain(isCut ? "COMMIT" : "nothing was changed");
        // Terminate the backend. The server is slow to notice a lost client, and the other test case would mistake this `COMMIT` for its
        // own.
        await sql.Ask("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE query LIKE 'COMMIT%'");
    }

    [Fact]
    public async Task DatabaseIsNotReached_NothingRan()
    {
        using var door = sql.NewDoor();
        door.Dispose();

        var end = await sql.Run(sql.PostgresBy(door), "SELECT 1");

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
    }

    [MariaDbFact]
    public async Task MariaDb_StatementOutlivesTheStep_TheServerEndsIt()
    {
        await sql.MariaDb.Ask("CREATE TABLE late (id int)");

        var end = await sql.Run(Short, CancellationToken.None, sql.MariaDbAddress, "INSERT INTO late SELECT SLEEP(600)");

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), end.Detail);
        (await sql.MariaDb.Ask("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT INTO late%'")).ShouldBe("0");
        (await sql.MariaDb.Ask("SELECT COUNT(*) FROM late")).ShouldBe("0");
    }

    [MariaDbTheory]
    [InlineData("INSERT INTO kept (id) VALUES (1)", "nothing was changed")]
    [InlineData("ALTER TABLE kept ADD name text", "earlier auto-committed changes remain in effect")]
    [InlineData("INSERT INTO plain VALUES (1)", "earlier auto-committed changes remain in effect")]
    public async Task MariaDb_TransactionThatIsNotAllTakenBack_IsNotCalledSo(string second, string said)
    {
        await sql.MariaDb.Ask("CREATE OR REPLACE TABLE kept (id int)");
        await sql.MariaDb.Ask("CREATE OR REPLACE TABLE plain (id int) ENGINE=MyISAM");

        var end = await sql.Run("--transaction", sql.MariaDbAddress, "INSERT INTO kept (id) VALUES (0)", ";", second, ";", "SELECT * FROM nowhere");

        end.Outcome.ShouldBe(StepOutcome.Failed);
        end.Error.ShouldContain($"Table 'shop.nowhere' doesn't exist; {said}\n");
    }
}
