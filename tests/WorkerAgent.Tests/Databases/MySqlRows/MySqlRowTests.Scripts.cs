using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;
using Cavra.Actors.WorkerAgent.Databases.Rows;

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
    public async Task StatementsThatNameTheirRows_ReadTogether_HaveTheEffectsOfSingleStatements(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop + """
            CREATE TABLE pairs (a varchar(9) COLLATE utf8mb4_general_ci, b int, n int, PRIMARY KEY (a, b)) CHARACTER SET utf8mb4;
            INSERT INTO pairs VALUES ('x', 1, 0), ('y', 1, 0), ('x', 2, 0);
            """);
        string[] scripts =
        [
            "UPDATE orders SET visits = 1 WHERE id = 2; UPDATE orders SET visits = 2 WHERE id = 9; UPDATE orders SET visits = 0 WHERE id = 3; "
                + "DELETE FROM orders WHERE id = '1'",
            "UPDATE orders SET visits = 1 WHERE id = 1; UPDATE orders SET visits = visits + 1 WHERE id = 1.0",
            "UPDATE orders SET code = '9' WHERE id = 1; UPDATE orders SET code = '1' WHERE id = 2; UPDATE orders SET code = '2' WHERE id = 3",
            "DELETE FROM orders WHERE id = 1; DELETE FROM orders WHERE id = 2",
            "UPDATE pairs SET n = 1 WHERE a = 'X' AND b = 1; UPDATE pairs SET n = 2 WHERE b = 2 AND a = 'x'",
            "UPDATE pairs SET n = 1 WHERE a = 'X' AND b = 1; DELETE FROM pairs WHERE a = 'x' AND b = 1",
        ];

        foreach (var script in scripts)
        {
            var together = await CheckScriptAsync(database, script, script);
            var apart = await CheckScriptAsync(database, script.Replace(";", "; SET @apart = 1;", StringComparison.Ordinal), script);
            RowChangeReporter.FormatCounts(together.ShouldNotBeNull(script)).ShouldBe(RowChangeReporter.FormatCounts(apart!), script);
        }

        await using var session = database.CreateSession();
        var cascading = MySqlDatabase.Parse("DELETE FROM orders WHERE id = 1; DELETE FROM orders WHERE id = 3; DELETE FROM orders WHERE id = 2");
        (await Should.ThrowAsync<RowChangeException>(session.RehearseAsync(cascading))).StatementNumber.ShouldBe(2);
    }

    [Fact]
    public async Task StatementsThatNameTheirRows_TriedAndUndone_NeedFewerQueriesThanThereAreStatements()
    {
        var database = await servers.CreateDatabaseAsync(
            "mariadb", "CREATE TABLE jobs (id int PRIMARY KEY, n int); INSERT INTO jobs SELECT seq, 0 FROM seq_1_to_300");
        var script = MySqlDatabase.Parse(string.Concat(Enumerable.Range(1, 300).Select(id => $"UPDATE jobs SET n = {id} WHERE id = {id};")));
        var connection = await database.OpenWriterAsync(CancellationToken.None);
        await using var session = new MySqlRowSession(_ => Task.FromResult(connection), TimeProvider.System, CancellationToken.None);

        (await session.RehearseAsync(script)).Changes.Count.ShouldBe(300);

        var status = await connection.QueryAsync(new("SHOW SESSION STATUS LIKE 'Com_select'", []), CancellationToken.None);
        int.Parse(status[1], CultureInfo.InvariantCulture).ShouldBeInRange(1, 50);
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
