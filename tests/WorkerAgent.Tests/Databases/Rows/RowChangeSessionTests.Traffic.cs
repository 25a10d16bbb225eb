using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

public sealed partial class RowChangeSessionTests
{
    private const string Touch = "UPDATE orders SET seen = now() WHERE id = 1";
    private const string Seen = Totals + "ALTER TABLE orders ADD seen timestamptz DEFAULT '2020-01-01';";

    [Theory]
    [InlineData(Totals, Add, Delete, LaterInsert, true)]
    [InlineData(KeylessTotals, Add, Insert, LaterInsert, true)]
    [InlineData(Totals + Audit, Add + "; INSERT INTO audit (up) SELECT total FROM totals", Delete, LaterInsert, true)]
    [InlineData(Seen, Add, Touch, Touch, true)]
    [InlineData(Seen, Add, Touch, "UPDATE orders SET seen = NULL", false)]
    [InlineData(Totals, Add, Delete, "UPDATE orders SET amount = 21 WHERE id = 2", false)]
    [InlineData(Totals, Add, Delete, "INSERT INTO totals VALUES (2, 0)", false)]
    [InlineData(Totals, "DELETE FROM totals", Delete, "UPDATE totals SET note = 'unseen'", false)]
    public async Task TrafficAfterThePreview_Apply_IgnoresOnlyComputedValues(string setup, string body, string sql, string write, bool isCommitted)
    {
        await CreateTriggerAsync(setup, Always, body);
        var preview = await PreviewAsync(sql);
        await _server.ExecuteAsync(write);

        var repeated = await PreviewAsync(sql);
        var (_, outcome) = await _session.ApplyAsync([new(sql, [])], preview.Exemptions, saved => Task.FromResult(preview.Matches(saved.Changes)));

        (repeated.Times.Effect == preview.Times.Effect).ShouldBe(isCommitted);
        (outcome == CommitOutcome.Committed).ShouldBe(isCommitted);
    }

    [Fact]
    public async Task TotalChangesAfterEachSnapshot_Change_RetriesUntilItIsSaved()
    {
        // During the first eight attempts, the statement waits for another connection to change the total.
        await CreateTriggerAsync(Totals + "CREATE SEQUENCE attempts", Always, "PERFORM pg_advisory_xact_lock(nextval('attempts'));" + Add);
        await using var other = new RowConnection(await _server.ConnectAsync("owner"), default);
        await other.ExecuteAsync("SELECT pg_advisory_lock(n) FROM generate_series(1, 8) n");

        var change = _session.ApplyAsync([new(Delete, [])], new(), _ => Task.FromResult(true));
        for (var attempt = 1; attempt <= 8; attempt++)
        {
            await other.ExecuteAsync($"""
                DO $$ BEGIN FOR i IN 1..6000 LOOP
                    EXIT WHEN (SELECT is_called AND last_value >= {attempt} FROM attempts); PERFORM pg_sleep(0.005);
                END LOOP; END $$;
                UPDATE totals SET total = total + 1
                """);
            await other.ExecuteAsync($"SELECT pg_advisory_unlock({attempt})");
        }

        (await change).Outcome.ShouldBe(CommitOutcome.Committed);
        (await _server.ExecuteAsync("SELECT total FROM totals")).ShouldBe("18");
    }

    [Theory]
    [InlineData(Pay + " RETURNING id, id, amount > 5 AS big", "1 row changed: id,id,big=1,1,true")]
    [InlineData("DELETE FROM orders WHERE id = 9 RETURNING status", "0 rows changed: status=")]
    [InlineData("UPDATE orders SET status = 'new'", "2 rows changed: =")]
    [InlineData("WITH gone AS (DELETE FROM orders RETURNING amount) SELECT sum(amount) FROM gone", "1 row: sum=30")]
    [InlineData("WITH a AS (DELETE FROM items) DELETE FROM orders WHERE id = 2", "1 row changed: =")]
    public async Task StatementResults_OfSavedRows_AreThoseOfPlainSql(string sql, string expected)
    {
        await using var session = new RowChangeSession(_ => _server.ConnectAsync("writer"), TimeProvider.System, default) { MaxResultRows = 10 };
        SqlStatement[] statements = [new(sql, [])];

        var (saved, _) = await session.ApplyAsync(statements, (await session.RehearseAsync(statements)).Exemptions, _ => Task.FromResult(true));

        var result = session.StatementResults.ShouldHaveSingleItem();
        var columns = string.Join(',', result.Table?.Columns.Select(column => column.Name) ?? []);
        $"{result.Summarize()}: {columns}={string.Join(',', result.Table?.Rows.SelectMany(row => row) ?? [])}".ShouldBe(expected);
        await _session.UndoAsync([saved], _ => true);
        (await ReadAsync()).ShouldBe(Original);
    }
}
