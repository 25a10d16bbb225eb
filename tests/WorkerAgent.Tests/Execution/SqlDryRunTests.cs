using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests SQL dry runs, which show what statements would change, on a real PostgreSQL and a real MariaDB.</summary>
[Collection(nameof(SqlSteps))]
[Trait("Tier", "Slow")]
public sealed class SqlDryRunTests(SqlSteps sql)
{
    [Fact]
    public async Task DryRun_ShowsRowsAndTheirNumber_AndLeavesNothing()
    {
        await sql.Ask("CREATE TABLE carts (id int, open bool); INSERT INTO carts VALUES (1, true), (2, true), (3, false)");
        string[] words = ["--dry-run", sql.Postgres, "UPDATE carts SET open = false WHERE open", ";", "SELECT count(*) AS left_open FROM carts WHERE open"];

        var first = await sql.Run(words);
        await sql.Ask("UPDATE carts SET open = false WHERE id = 1");
        var second = await sql.Run(words);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail + first.Error);
        first.Output.ShouldStartWith("2 rows changed\n");
        first.Output.ShouldContain("0");
        second.Output.ShouldStartWith("1 rows changed\n");
        (await sql.Ask("SELECT count(*) FROM carts WHERE open")).ShouldBe("1");
    }

    /// <summary>A dry run uses a short lock timeout, so that it does not block other transactions for long.</summary>
    [Fact]
    public async Task RowThatSomebodyHolds_EndsItSoon()
    {
        await sql.Ask("CREATE TABLE held (id int); INSERT INTO held VALUES (1)");
        using var stop = new CancellationTokenSource();
        var holding = sql.Run(SqlSteps.Long, stop.Token, "--transaction", sql.Postgres, "DELETE FROM held", ";", "SELECT 'holds', pg_sleep(600)");
        await sql.Works("SELECT ''holds''%");

        var end = await sql.Run("--dry-run", sql.Postgres, "UPDATE held SET id = 2");
        await stop.CancelAsync();
        await holding;

        end.Outcome.ShouldBe(StepOutcome.Failed);
        end.Error.ShouldContain("lock timeout");
    }

    [Fact]
    public async Task WhatACommitWouldRefuse_IsRefused()
    {
        await sql.Ask("CREATE TABLE late_check (id int UNIQUE DEFERRABLE INITIALLY DEFERRED); INSERT INTO late_check VALUES (1)");

        var end = await sql.Run("--dry-run", sql.Postgres, "INSERT INTO late_check VALUES (1)");

        end.Outcome.ShouldBe(StepOutcome.Failed);
        end.Error.ShouldContain("duplicate key");
        (await sql.Ask("SELECT count(*) FROM late_check")).ShouldBe("1");
    }

    /// <summary>The parser detects an explicit <c>COMMIT</c>. A disguised commit can be detected only from the server's state.</summary>
    [Fact]
    public async Task TransactionThatAStatementEnded_IsNoDryRun()
    {
        await sql.Ask("CREATE TABLE ended (id int)");

        var end = await sql.Run("--dry-run", sql.Postgres, "INSERT INTO ended VALUES (1); -- x\nEND");

        end.Outcome.ShouldBe(StepOutcome.Failed, end.Output);
        end.Error.ShouldContain("in effect");
    }

    [Fact]
    public async Task ChangedTimeZone_IsNoEndOfTheTransaction()
    {
        var end = await sql.Run("--dry-run", sql.Postgres, "SET TIME ZONE 'Asia/Tokyo'", ";", "SET datestyle = 'German'", ";", "SELECT 1");

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Output + end.Error);
    }

    [MariaDbFact]
    public async Task MariaDb_TakesRowsBack()
    {
        (await sql.Run(sql.MariaDbAddress, "CREATE TABLE dry (id int) ENGINE=InnoDB", ";", "INSERT INTO dry VALUES (1)")).Outcome.ShouldBe(StepOutcome.Succeeded);

        var end = await sql.Run("--dry-run", sql.MariaDbAddress, "DELETE FROM dry");
        var left = await sql.Run(sql.MariaDbAddress, "SELECT count(*) FROM dry");

        (end.Outcome, end.Output).ShouldBe((StepOutcome.Succeeded, "1 rows changed\n"), end.Detail + end.Error);
        left.Output.ShouldContain("1");
    }
}
