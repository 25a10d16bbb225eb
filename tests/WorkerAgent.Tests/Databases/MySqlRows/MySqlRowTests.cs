using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>Tests previews and undos on real MariaDB and MySQL, as a user who can only read and write rows.</summary>
[Trait("Tier", "Slow")]
public sealed partial class MySqlRowTests(MySqlServers servers, ITestOutputHelper output) : IClassFixture<MySqlServers>
{
    private const string Shop = """
        CREATE TABLE orders (
            id int AUTO_INCREMENT PRIMARY KEY, code varchar(9) UNIQUE, status varchar(9), visits int DEFAULT 0,
            changed timestamp NULL ON UPDATE CURRENT_TIMESTAMP);
        INSERT INTO orders (code, status, changed) VALUES ('1', 'stuck', '2020-01-01'), ('2', 'stuck', '2020-01-02'), ('3', 'paid', NULL);
        CREATE TABLE items (id int PRIMARY KEY, order_id int, FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE);
        INSERT INTO items VALUES (1, 3);
        CREATE TABLE plain (id int PRIMARY KEY, n int) ENGINE = MyISAM; CREATE TABLE keyless (n int);
        CREATE TABLE audited (id int PRIMARY KEY, n int); CREATE TABLE audit (id int AUTO_INCREMENT PRIMARY KEY, n int);
        INSERT INTO plain VALUES (1, 1); INSERT INTO keyless VALUES (1); INSERT INTO audited VALUES (1, 1);
        CREATE TRIGGER logged AFTER UPDATE ON audited FOR EACH ROW INSERT INTO audit (n) VALUES (1);
        CREATE TRIGGER kept AFTER DELETE ON audited FOR EACH ROW INSERT INTO plain VALUES (2, 2);
        CREATE VIEW paid AS SELECT id FROM orders;
        CREATE TABLE documents (id int PRIMARY KEY, body json); INSERT INTO documents VALUES (1, JSON_OBJECT('at', DATE '2020-01-01'));
        """;

    [Theory]
    [MemberData(nameof(CrossEngines), "UPDATE plain SET n = 2|InnoDB")]
    [MemberData(nameof(CrossEngines), "DELETE FROM keyless|primary key")]
    [MemberData(nameof(CrossEngines), "UPDATE audited SET n = 2|trigger")]
    [MemberData(nameof(CrossEngines), "DELETE FROM audited|trigger")]
    [MemberData(nameof(CrossEngines), "DELETE FROM orders WHERE id = 3|foreign key")]
    [MemberData(nameof(CrossEngines), "UPDATE orders SET id = 2000000000 WHERE id = 1|primary key")]
    [MemberData(nameof(CrossEngines), "REPLACE INTO orders (id) VALUES (2000000000)|AUTO_INCREMENT")]
    [MemberData(nameof(CrossEngines), "INSERT INTO orders (code) VALUES ('9'); UPDATE orders SET visits = 1|AUTO_INCREMENT")]
    [MemberData(nameof(CrossEngines), "DELETE FROM items WHERE order_id IN (SELECT id FROM paid)|view")]
    [MemberData(nameof(CrossEngines), "UPDATE orders, plain SET status = 'new', n = 2|not in")]
    [MemberData(nameof(CrossEngines), "INSERT INTO orders SET code = '9', status = CONCAT(code, '!')|finds its rows")]
    [MemberData(nameof(CrossEngines), "UPDATE orders SET status = cleanup()|known functions")]
    [MemberData(nameof(CrossEngines), "SET foreign_key_checks = 0; DELETE FROM items|statement 1 (`SET foreign_key_checks = 0`)")]
    [MemberData(nameof(CrossEngines), "SET @a = 1, NAMES latin1; DELETE FROM items|statement 1")]
    [MemberData(nameof(CrossEngines), "SET @cavra_mode = ''; DELETE FROM items|statement 1")]
    [MemberData(nameof(CrossEngines), "SET GLOBAL sql_safe_updates = 0; DELETE FROM items|statement 1")]
    [MemberData(nameof(CrossEngines), "USE mysql; DELETE FROM items|leaves the database")]
    [MemberData(nameof(CrossEngines), "DELETE FROM items; SELECT cleanup()|statement 2")]
    [MemberData(nameof(CrossEngines), "DELETE FROM items; SELECT * FROM paid|view")]
    [MemberData(nameof(CrossEngines), "DELETE FROM items; SET @id = LAST_INSERT_ID()|a preview cannot know")]
    [MemberData(nameof(CrossEngines), "SELECT 1 INTO @id; DELETE FROM items|SET @name")]
    [MemberData(nameof(CrossEngines), "INSERT INTO orders (code) VALUES ('9'); SET @id = (SELECT MAX(id) FROM orders)|AUTO_INCREMENT")]
    public async Task Preview_ChangeThatARollbackMightNotRemove_IsNeverTried(string engine, string sql, string reason)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        var original = await database.DescribeAsync();
        await using var session = database.CreateSession();

        var error = await Should.ThrowAsync<RowChangeException>(session.PreviewAsync(MySqlDatabase.Parse(sql), rehearsesUndo: true));

        error.Message.ShouldContain(reason);
        (await database.DescribeAsync()).ShouldBe(original);
        var nextIds = await database.QueryAsync(
            "INSERT INTO orders () VALUES (); SELECT LAST_INSERT_ID(); INSERT INTO audit () VALUES (); SELECT LAST_INSERT_ID()");
        nextIds.Select(row => row[0]).ShouldBe(["4", "1"]);
    }

    [Theory]
    [MemberData(nameof(CrossEngines), "UPDATE orders SET code = code + 1 ORDER BY code DESC|0 3 0")]
    [MemberData(nameof(CrossEngines), "DELETE o FROM orders o LEFT JOIN items i ON i.order_id = o.id WHERE i.id IS NULL|2 0 0")]
    [MemberData(nameof(CrossEngines), "DELETE FROM items; DELETE FROM orders WHERE id = 3; INSERT INTO orders SET code = '3'|2 0 1")]
    [MemberData(nameof(CrossEngines), "INSERT INTO items VALUES (1, 2), (9, 2) ON DUPLICATE KEY UPDATE order_id = VALUES(order_id)|0 1 1")]
    [MemberData(nameof(CrossEngines), "INSERT INTO orders (code, changed) VALUES ('9', NOW()); INSERT INTO items VALUES (2, 4)|0 0 2")]
    [MemberData(nameof(CrossEngines), "REPLACE INTO orders (id, code) VALUES (1, '2')|1 1 0")]
    [MemberData(nameof(CrossEngines), "INSERT INTO items SELECT id + 1, id FROM orders WHERE id NOT IN (SELECT order_id FROM items)|0 0 2")]
    [MemberData(nameof(CrossEngines), "INSERT IGNORE INTO items VALUES (1, 1), (7, DEFAULT)|0 0 1")]
    public async Task Change_EachForm_MatchesThePlainStatementAndIsUndone(string engine, string sql, string counts)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);

        var changes = (await CheckScriptAsync(database, sql, sql)).ShouldNotBeNull();

        $"{changes.Sum(each => each.Deleted)} {changes.Sum(each => each.Updated)} {changes.Sum(each => each.Inserted)}".ShouldBe(counts);
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Undo_AfterOthersHaveWritten_ShowsTheConflictAndKeepsTheirColumnsAndRows(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        var script = MySqlDatabase.Parse("UPDATE orders SET status = 'new' WHERE status = 'stuck'; INSERT INTO orders (code) VALUES ('own')");
        await using var session = database.CreateSession();
        var preview = await session.PreviewAsync(script, rehearsesUndo: true);
        await database.QueryAsync("UPDATE orders SET status = 'stuck', changed = changed WHERE id = 3");

        var (_, refused) = await session.ApplyAsync(script, new(), found => Task.FromResult(preview.Matches(found.Changes)));
        var (saved, _) = await session.ApplyAsync(script, new(), _ => Task.FromResult(true));
        await database.QueryAsync("UPDATE orders SET visits = 7 WHERE id = 1; INSERT INTO items SELECT 2, id FROM orders WHERE code = 'own'");
        var dependent = await Should.ThrowAsync<RowChangeException>(session.UndoAsync([saved], _ => true));
        await database.QueryAsync("DELETE FROM items WHERE id = 2");
        var (undos, _) = await session.UndoAsync([saved], _ => true);

        refused.ShouldBeNull();
        dependent.Message.ShouldContain("items");
        undos[0].Conflicts.ShouldHaveSingleItem().Rows.Count.ShouldBe(1);
        (await database.QueryAsync("SELECT CONCAT_WS(' ', status, visits, DATE(changed)) FROM orders ORDER BY id")).Select(row => row[0])
            .ShouldBe(["stuck 7 2020-01-01", "stuck 0 2020-01-02", "stuck 0"]);
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Apply_ConnectionEndsBeforeTheCommit_IsNotCommittedAndLeavesNothingToUndo(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        var original = await database.DescribeAsync();
        await using var session = database.CreateSession();

        var (saved, outcome) = await session.ApplyAsync(MySqlDatabase.Parse("DELETE FROM orders WHERE id < 3"), new(), async _ =>
        {
            var ids = await database.QueryAsync($"SELECT id FROM information_schema.processlist WHERE user = 'writer' AND db = '{database.Name}'");
            await database.QueryAsync($"KILL {ids.Single()[0]}");
            return true;
        });

        outcome.ShouldBe(CommitOutcome.NotCommitted);
        (await session.UndoAsync([saved], _ => true)).Undos[0].Changes.ShouldBeEmpty();
        (await database.DescribeAsync()).ShouldBe(original);
    }

    [Fact]
    public async Task Preview_DefaultFromASequence_LeavesItAsItIs()
    {
        const string Invoices = "CREATE SEQUENCE numbers; CREATE TABLE invoices (id int PRIMARY KEY, number int DEFAULT (NEXT VALUE FOR numbers))";
        var database = await servers.CreateDatabaseAsync("mariadb", Invoices);
        await using var session = database.CreateSession();

        await session.PreviewAsync(MySqlDatabase.Parse("INSERT INTO invoices (id) VALUES (1)"), rehearsesUndo: true);

        (await database.QueryAsync("SELECT NEXT VALUE FOR numbers"))[0][0].ShouldBe("1");
    }

    [Theory]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Preview_JsonWhoseTextLosesATypeOnMySql_HasNoUndo(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        await using var session = database.CreateSession();

        var error = await Should.ThrowAsync<RowChangeException>(session.RehearseAsync(MySqlDatabase.Parse("DELETE FROM documents")));

        error.Message.ShouldContain("exactly");
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Change_WithParameters_UsesEachInItsOwnPlace(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        const string Sql = "UPDATE orders SET status = $1 WHERE code = $2; INSERT INTO orders (status, code) VALUES ($3, $4)";
        var statements = SqlScript.Parse(new() { Argv = [Sql, "a'?", "2", "b", "c"] }, MySqlEngine.Instance, out _);
        await using var session = database.CreateSession();

        var saved = await session.RehearseAsync(statements);

        saved.Changes.Select(change => string.Join(' ', change.Rows.Single().New![1..3])).ShouldBe(["2 a'?", "c b"]);
    }

    public static TheoryData<string, string, string> CrossEngines(string row) =>
        new(MySqlServers.Engines.Select(engine => (engine, row.Split('|')[0], row.Split('|')[1])));

    /// <summary>Compares a change and its undo with the plain statements. Returns null if it has no undo.</summary>
    private async Task<IReadOnlyList<TableChange>?> CheckScriptAsync(MySqlDatabase database, string sql, string context)
    {
        var original = await database.DescribeAsync();
        var counters = await database.ListCountersAsync();
        var statements = MySqlDatabase.Parse(sql);
        await using var session = database.CreateSession();
        RowPreview? preview = null;
        var error = await Record.ExceptionAsync(async () => preview = await session.PreviewAsync(statements, rehearsesUndo: true));
        (await database.DescribeAsync()).ShouldBe(original, context);
        (await database.ListCountersAsync()).ShouldBe(counters, context);
        if (preview is null)
        {
            if (error is not RowChangeException)
                await Should.ThrowAsync<MySqlException>(database.DescribeAsync(change: sql), $"{context}\n{error}");
            output.WriteLine($"No undo ({error!.Message} {error.InnerException?.Message}). {context}");
            return null;
        }

        var expected = await database.DescribePlainAsync(sql);
        var (saved, outcome) = await session.ApplyAsync(statements, new(), found => Task.FromResult(preview.Matches(found.Changes)));
        outcome.ShouldBe(CommitOutcome.Committed, context);
        (await database.DescribeAsync(omitsGenerated: true)).ShouldBe(expected, context);

        var stored = SavedRows.Deserialize(saved.Serialize());
        (await session.UndoAsync([stored], undos => undos[0].Conflicts is [])).Outcome.ShouldBe(CommitOutcome.Committed, context);
        (await database.DescribeAsync()).ShouldBe(original, context);
        (await session.UndoAsync([stored], _ => false)).Undos[0].Changes.ShouldBeEmpty(context);
        return saved.Changes;
    }
}
