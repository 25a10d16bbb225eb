using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class DatabaseChangeTests(DatabaseInstallationFixture fixture)
{
    [Fact]
    public async Task Change_LaterStepFails_RunsTheWrittenRollback()
    {
        var run = await fixture.StartChangeAsync("shop", """
            - name: Rename
              sql: UPDATE customers SET name = current_user WHERE id = 1
              rollback: {sql: "UPDATE customers SET name = name || ' undone' WHERE id = 1 RETURNING name"}
            - {name: Check, sql: SELECT 1 WHERE false, expect: {stdout_matches: ^1 row}, on_failure: rollback}
            """);

        await fixture.Client.WaitForEndAsync(run);

        ((string?)(await fixture.Client.GetSessionAsync(run))["steps"]![0]!["rollback"]!["command"]).ShouldStartWith("UPDATE customers");
        (await fixture.QueryAsync("SELECT name FROM customers WHERE id = 1")).ShouldBe("cavra_write undone");
        (await fixture.RunAsync("run", "result", $"{run}", "--rollback")).ShouldContain("cavra_write undone");
    }

    [Theory]
    [InlineData("UPDATE orders SET status = 'lost' WHERE id = 2", "a constraint violation")]
    [InlineData("UPDATE orders SET total = 0 WHERE id <= 5", "changes 6 rows, but max_rows is 2")]
    public async Task Change_Fails_CommitsNothingAndSkipsItsRollback(string sql, string expected)
    {
        var run = await fixture.StartChangeAsync("shop", $$"""
            - name: Change
              sql: UPDATE customers SET name = 'changed' WHERE id = 2; {{sql}}
              max_rows: 2
              on_failure: rollback
              rollback: {sql: UPDATE customers SET name = 'undone' WHERE id = 2}
            """);

        string.Concat(await fixture.Client.WaitForEndAsync(run)).ShouldContain(expected);
        (await fixture.QueryAsync("SELECT name FROM customers WHERE id = 2")).ShouldBe("Customer 2");
    }

    [Fact]
    public async Task Change_RowIsLocked_TimesOutAndWaitsWithoutConnection()
    {
        var holder = fixture.QueryAsync("SELECT FROM customers WHERE id = 3 FOR UPDATE; SELECT pg_sleep(280)");
        var run = await fixture.StartChangeAsync("shop", "- {name: Change, sql: UPDATE customers SET name = '' WHERE id = 3, on_failure: pause}");

        string.Concat(await fixture.Client.WaitForPauseAsync(run)).ShouldContain("a lock timeout");

        await fixture.WaitForSessionsAsync(0);
        await fixture.QueryAsync("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
        await holder.ShouldThrowAsync<Npgsql.PostgresException>();
    }

    [Fact]
    public async Task Change_ConnectionLostDuringCommit_IsUnknown()
    {
        using var proxy = new UnixSocketTcpProxy(fixture.SocketPath);
        await fixture.AddDatabaseAsync("flaky", $"postgresql://127.0.0.1:{proxy.Port}/shop", "dev");
        // The query of a held cursor runs during COMMIT.
        var run = await fixture.StartChangeAsync("flaky", "- {name: Change, sql: DECLARE slow CURSOR WITH HOLD FOR SELECT pg_sleep(280)}");
        await fixture.WaitForSessionsAsync(1, "query = 'COMMIT' AND wait_event = 'PgSleep'");

        proxy.DropConnections();

        await fixture.Client.WaitForPauseAsync(run);
        ((string?)(await fixture.Client.GetSessionAsync(run))["steps"]![0]!["outcome"]).ShouldBe("unknown");
        await fixture.QueryAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'writer'");
    }

    [Fact]
    public async Task Change_CannotRunInTransaction_RunsOnItsOwn()
    {
        await fixture.QueryAsync("CREATE TABLE bloated (n int); ALTER TABLE bloated OWNER TO cavra_write");

        await fixture.Client.WaitForEventAsync(await fixture.StartChangeAsync("shop", "- {name: Vacuum, sql: VACUUM bloated}"), "session.completed");

        (await fixture.QueryAsync("SELECT reltuples FROM pg_class WHERE relname = 'bloated'")).ShouldBe("0");
    }
}
