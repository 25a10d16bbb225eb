using Cavra.Actors.Runbooks.Databases.Engines.MySql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>Tests the statements that people type around a change.</summary>
public sealed partial class MySqlRowTests
{
    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    public async Task Script_AsPeopleTypeIt_MatchesThePlainStatementsAndIsUndone(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        string[] scripts =
        [
            $"USE `{database.Name}`; UPDATE orders SET status = 'new' WHERE id = 1",
            "SET @last = 2, @new := CONCAT('n', 'ew'); UPDATE orders SET status = @new WHERE id <= @last",
            "SET SQL_SAFE_UPDATES = 0; SET SESSION innodb_lock_wait_timeout = 600; UPDATE orders SET visits = 7; SET @@sql_safe_updates = ON",
            "SET @n = IFNULL(@n, 0) + 1; UPDATE orders SET visits = @n WHERE id = 1",
            "SET @id = (SELECT MIN(id) FROM orders); SELECT * FROM orders FOR UPDATE; DELETE FROM orders WHERE id = @id; SELECT ROW_COUNT()",
            "-- fix the customer's order; see the ticket\nUPDATE orders SET status = 'é\\\"x' WHERE id = 1",
            @"UPDATE orders SET status = 'O\'Hara;' WHERE id = 1; UPDATE orders SET status = ""a\\\""b\'"" WHERE id = 2",
        ];

        foreach (var script in scripts)
        {
            var original = await database.DescribeAsync();
            var expected = await database.DescribePlainAsync(script);
            var statements = MySqlDatabase.Parse(MySqlQuotes.Rewrite(script));
            await using var session = database.CreateSession();

            var preview = await session.PreviewAsync(statements, rehearsesUndo: true);
            (await database.DescribeAsync()).ShouldBe(original, script);
            var (saved, _) = await session.ApplyAsync(statements, preview.Exemptions, rows => Task.FromResult(preview.Matches(rows.Changes)));
            (await database.DescribeAsync(omitsGenerated: true)).ShouldBe(expected, script);
            saved.Changes.ShouldNotBeEmpty(script);
            await session.UndoAsync([saved], _ => true);
            (await database.DescribeAsync()).ShouldBe(original, script);
        }
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    public async Task Preview_WithCheckingQueries_ShowsWhatThePlainClientPrints(string engine)
    {
        const string Script = "UPDATE orders SET status = 'paid'; SELECT ROW_COUNT() AS n; SELECT id, status FROM orders ORDER BY id";
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        await using var session = database.CreateSession();

        await session.PreviewAsync(MySqlDatabase.Parse(Script), rehearsesUndo: true);

        var shown = session.QueryResults.SelectMany(table => table.Rows).Select(row => string.Join('\t', row) + "\n");
        string.Concat(shown).ShouldBe(await database.RunClientAsync(Script));
    }
}
