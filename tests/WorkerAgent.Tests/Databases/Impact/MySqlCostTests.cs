using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Impact;

/// <summary>Compares each estimate with whether the server accepts <c>LOCK=NONE</c>, and with whether the table gets a new file.</summary>
[Trait("Tier", "Slow")]
public sealed class MySqlCostTests(MySqlServers servers) : IClassFixture<MySqlServers>
{
    private const string Schema = """
        DROP TABLE IF EXISTS Orders;
        CREATE TABLE Orders (id int PRIMARY KEY, code varchar(10), note text, total decimal(8, 2), made datetime, spare int, KEY by_made (made));
        INSERT INTO Orders VALUES (1, '1', 'a', 1, '2026-01-01', 1), (2, '2', 'b', 2, '2026-01-02', 2);
        """;

    private static readonly string[] KnownActions =
    [
        "ADD COLUMN a text", "ADD a int NOT NULL DEFAULT 0 AFTER id", "ADD a varchar(20), ADD b datetime", "DROP COLUMN spare", "DROP `note`",
        "ADD INDEX by_code (code)", "ADD UNIQUE KEY (code)", "ADD KEY (note(10)), ADD INDEX (spare, code)", "DROP INDEX by_made",
        "ALTER spare SET DEFAULT 3", "ALTER COLUMN spare DROP DEFAULT", "RENAME COLUMN spare TO extra", "RENAME INDEX by_made TO by_time",
        "MODIFY spare bigint", "MODIFY COLUMN id BIGINT NOT NULL", "CHANGE spare extra smallint", "MODIFY code varchar(5)", "MODIFY code text",
        "MODIFY note mediumtext", "MODIFY note longtext", "MODIFY made date", "MODIFY total bigint", "ADD a int, MODIFY spare bigint", "FORCE",
        "ENGINE=InnoDB",
    ];

    private static readonly string[] UnknownActions =
        ["ADD FULLTEXT (note)", "MODIFY code varchar(200)", "DROP made", "ADD a int, ADD INDEX (a)", "CONVERT TO CHARACTER SET latin1", "DROP PRIMARY KEY"];

    public static TheoryData<string> Engines => [.. MySqlServers.Engines];

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Estimate_CommonForms_MatchWhatTheServerDoes(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Schema);
        List<string> differences = [];

        foreach (var action in UnknownActions)
            (await EstimateAsync(database, $"ALTER TABLE Orders {action}")).Cost.ShouldBe(SchemaCost.Unknown, action);
        foreach (var action in KnownActions)
        {
            await database.QueryAsync(Schema);
            var (work, blocked) = (await EstimateAsync(database, $"ALTER TABLE `{database.Name}`.Orders {action}")).Cost;
            var file = await FindSpaceAsync(database);
            await database.QueryAsync($"ALTER TABLE Orders {action}");
            var isRewritten = await FindSpaceAsync(database) != file;
            await database.QueryAsync(Schema);
            var isOnline = await Record.ExceptionAsync(() => database.QueryAsync($"ALTER TABLE Orders {action}, LOCK=NONE")) is not MySqlException;
            if (work == TableWork.Unknown || isRewritten != (work == TableWork.Rewrite)
                || blocked == (isOnline ? BlockedAccess.Writes : BlockedAccess.None))
                differences.Add($"{action}: {work} and {blocked}, but rewritten is {isRewritten} and online is {isOnline}");
        }

        differences.ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Estimate_TableWithoutAPrimaryKey_IsKnownWhereTheKeyDoesNotMatter(string engine)
    {
        (string Sql, TableWork Work)[] changes =
        [
            ("CREATE TRIGGER reset_n BEFORE INSERT ON Orders FOR EACH ROW SET NEW.n = 0", TableWork.None),
            ("RENAME TABLE Orders TO spare, spare TO Orders", TableWork.None),
            ("ALTER TABLE Orders MODIFY n bigint", TableWork.Rewrite),
        ];
        var database = await servers.CreateDatabaseAsync(engine, "CREATE TABLE Orders (n int); INSERT INTO Orders VALUES (1);");

        foreach (var (sql, work) in changes)
        {
            (await EstimateAsync(database, sql)).Cost.Work.ShouldBe(work, sql);
            var file = await FindSpaceAsync(database);
            await database.QueryAsync(sql);
            (await FindSpaceAsync(database) != file).ShouldBe(work == TableWork.Rewrite, sql);
        }

        (await EstimateAsync(database, "ALTER TABLE Orders ADD UNIQUE (n)")).Cost.ShouldBe(SchemaCost.Unknown);
    }

    [Fact]
    public async Task Estimate_LastRowVersion_PredictsTheRebuild()
    {
        var database = await servers.CreateDatabaseAsync("mysql", Schema);
        foreach (var batch in Enumerable.Range(0, 254).Chunk(16))
            await database.QueryAsync(string.Concat(batch.Select(n => $"ALTER TABLE Orders ADD c{n} tinyint;")));
        string[] script = ["ALTER TABLE Orders ADD a int", "ALTER TABLE Orders DROP spare", "ALTER TABLE Orders ADD b int"];

        var estimates = await EstimateAllAsync(database, script);

        estimates.Select(table => table.Cost.Work).ShouldBe([TableWork.None, TableWork.Rewrite, TableWork.None]);
        foreach (var (sql, table) in script.Zip(estimates))
        {
            var file = await FindSpaceAsync(database);
            await database.QueryAsync(sql);
            (await FindSpaceAsync(database) != file).ShouldBe(table.Cost.Work == TableWork.Rewrite, sql);
        }

        (await EstimateAllAsync(database, ["ALTER TABLE Orders ADD d int"], monitor: "writer"))[0].Cost.ShouldBe(SchemaCost.Unknown);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Estimate_ForeignKey_NamesTheOtherTableIfTheChangeWaitsForIt(string engine)
    {
        (string Sql, string Other)[] changes =
        [
            ("ALTER TABLE items ADD a int", "Orders"), ("ALTER TABLE items DROP FOREIGN KEY owner", "Orders"), ("DROP TABLE items", "Orders"),
            ("ALTER TABLE Orders ADD a int", "items"),
        ];
        var database = await servers.CreateDatabaseAsync(
            engine, Schema + "CREATE TABLE items (id int PRIMARY KEY, o int, CONSTRAINT owner FOREIGN KEY (o) REFERENCES Orders (id));");

        foreach (var (sql, other) in changes)
        {
            var isNamed = (await EstimateAllAsync(database, [sql])).Exists(table => table.Name == other);
            await using var holder = await database.ConnectAsync();
            await MySqlDatabase.QueryAsync(holder, $"BEGIN; INSERT INTO {other} (id) VALUES (9)");
            var error = await Record.ExceptionAsync(() => database.QueryAsync($"SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1; {sql}"));
            await MySqlDatabase.QueryAsync(holder, "ROLLBACK");
            isNamed.ShouldBe(error is MySqlException { ErrorCode: MySqlErrorCode.LockWaitTimeout }, sql);
        }
    }

    private static async Task<string> FindSpaceAsync(MySqlDatabase database)
    {
        var table = database.Server.IsMySql ? "innodb_tables" : "innodb_sys_tables";
        return (await database.QueryAsync($"SELECT space FROM information_schema.{table} WHERE name = '{database.Name}/Orders'"))[0][0];
    }

    private static async Task<TableImpact> EstimateAsync(MySqlDatabase database, string sql) =>
        (await EstimateAllAsync(database, [sql])).ShouldHaveSingleItem(sql);

    private static async Task<List<TableImpact>> EstimateAllAsync(MySqlDatabase database, string[] script, string monitor = "app")
    {
        await using var session = await database.OpenWriterAsync(CancellationToken.None);
        await using var privileged = await (database with { Writer = monitor }).OpenWriterAsync(CancellationToken.None);
        var estimator = new MySqlCostEstimator(new MySqlCatalogReader(session), new MySqlCatalogReader(privileged));
        List<TableImpact> tables = [];
        foreach (var sql in script)
        {
            var statement = new MySqlImpactRules().ParseSchemaChange(new SqlTerms(sql, MySqlEngine.Instance)).ShouldNotBeNull(sql);
            tables.AddRange(await estimator.EstimateAsync(statement, CancellationToken.None));
        }

        return tables;
    }
}
