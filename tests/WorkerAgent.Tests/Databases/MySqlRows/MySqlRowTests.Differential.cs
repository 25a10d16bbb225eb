using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary><c>CAVRA_ROW_DIFFERENTIAL=COUNT:SEED</c> runs more scripts.</summary>
public sealed partial class MySqlRowTests
{
    // The session's mode accepts values that the default one rejects.
    private const string EveryType = """
        SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
        CREATE TABLE numbers (
            id bigint unsigned AUTO_INCREMENT PRIMARY KEY, exact decimal(65, 30), single float, wide double, flags bit(64), born year,
            padded int(5) zerofill, twice double AS (wide / 2) STORED, hidden int INVISIBLE);
        INSERT INTO numbers (id, exact, single, wide, flags, born, padded, hidden) VALUES
            (0, -99999999999999999999999999999999999.000000000000000000000000000001, 16777217, 1e-308, 0xFFFFFFFFFFFFFFFF, 0, 7, 1),
            (1, 0.1, 1.2345678e-30, 0.1e0 + 0.2e0, 1, 2155, NULL, 2), (2, NULL, -3.4e38, 1.7976931348623157e308, 0, NULL, 0, 3);
        CREATE TABLE texts (
            name varchar(20) COLLATE utf8mb4_general_ci, raw binary(2), plain text, western varchar(9) CHARACTER SET latin1,
            japanese varchar(9) CHARACTER SET sjis, bytes blob, choice enum('2', '1'), choices set('a', 'b'), body json, place point,
            PRIMARY KEY (name, raw)) CHARACTER SET utf8mb4;
        INSERT INTO texts VALUES
            ('A''\\', 0x00FF, '\\x41', 0x81E4, 0x82A0, 0x00FF27, 'bad', 'a,b', '{"a": [1, 2.5, "é", null], "b": 12345678901234567890}', POINT(1, 2)),
            ('😀', 0x2700, CONCAT(CHAR(0), ' '), '', NULL, '', '1', '', 'null', NULL), ('', '', '😀?', NULL, 'a', NULL, '2', NULL, NULL, NULL);
        CREATE TABLE times (
            `key` timestamp(6) NOT NULL DEFAULT '2001-01-01', `a``b` int, moment timestamp NULL, wall datetime(6), day date, span time(3),
            changed timestamp(6) NULL ON UPDATE CURRENT_TIMESTAMP(6), PRIMARY KEY (`key`));
        INSERT INTO times VALUES
            ('2020-03-29 02:30:00.000001', 1, '0000-00-00', '0000-00-00', '2020-00-00', '-838:59:59', '2020-01-01'),
            ('2038-01-01', 2, '1970-01-01 05:30:01', '9999-12-31 23:59:59.999999', '1000-01-01', '0.001', NULL),
            ('2021-01-01', 3, NULL, NULL, NULL, NULL, NULL);
        """;

    private static readonly string DefaultSetting = NightlyRun.IsActive ? "200:1" : "15:1";

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task GeneratedScripts_OnEveryType_MatchThePlainStatementsAndAreUndone(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, EveryType);
        foreach (var table in "numbers texts times".Split())
            (await CheckScriptAsync(database, $"DELETE FROM {table}", table)).ShouldNotBeNull(table)[0].Deleted.ShouldBe(3);

        await CheckGeneratedScriptsAsync(database, DefaultSetting, minShare: 0.5);
    }

    /// <summary>The folder has one <c>.sql</c> file for each schema, with its data.</summary>
    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task GeneratedScripts_OnOtherSchemas_MatchThePlainStatementsAndAreUndone(string engine)
    {
        var folder = Environment.GetEnvironmentVariable("CAVRA_TEST_MYSQL_SCHEMAS");
        Assert.SkipWhen(folder is null, "set CAVRA_TEST_MYSQL_SCHEMAS to a folder of schemas");
        foreach (var file in Directory.GetFiles(folder, "*.sql").Order(StringComparer.Ordinal))
        {
            var database = await servers.CreateDatabaseAsync(engine, await File.ReadAllTextAsync(file));
            await CheckGeneratedScriptsAsync(database, "60:1", minShare: 0.2);
        }
    }

    /// <summary>Each subfolder has a <c>setup.sql</c> and a <c>fix.sql</c>.</summary>
    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task DataFixes_ThatHaveAnUndo_MatchThePlainStatementsAndAreUndone(string engine)
    {
        var folder = Environment.GetEnvironmentVariable("CAVRA_TEST_MYSQL_FIXES");
        Assert.SkipWhen(folder is null, "set CAVRA_TEST_MYSQL_FIXES to a folder of data fixes");
        var results = new List<IReadOnlyList<TableChange>?>();
        foreach (var fix in Directory.GetDirectories(folder).Order(StringComparer.Ordinal))
        {
            var database = await servers.CreateDatabaseAsync(engine, await File.ReadAllTextAsync($"{fix}/setup.sql"));
            results.Add(await CheckScriptAsync(database, await File.ReadAllTextAsync($"{fix}/fix.sql"), fix));
        }

        output.WriteLine($"{engine}: {results.Count(changes => changes is [_, ..])} of {results.Count} fixes changed rows and were undone");
        results.ShouldContain(changes => changes != null);
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Change_WhileOthersInsertAndUpdate_IsUndoneWithoutTouchingTheirWrites(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Shop);
        var script = MySqlDatabase.Parse("UPDATE orders SET status = 'new' WHERE id = 1; INSERT INTO orders (status) VALUES ('own'), ('own')");
        await using var session = database.CreateSession();
        var isDone = false;
        var writing = WriteConcurrentlyAsync(
            database, () => "UPDATE orders SET visits = visits + 1 WHERE id = 1; INSERT INTO orders (status) VALUES ('theirs')", () => isDone);

        for (var round = 0; round < 15; round++)
        {
            var (saved, _) = await session.ApplyAsync(script, new(), _ => Task.FromResult(true));
            await session.UndoAsync([saved], _ => true);
        }

        isDone = true;
        var writes = await writing;
        var result = await database.QueryAsync("SELECT SUM(visits), SUM(status = 'theirs'), SUM(status IN ('own', 'new')) FROM orders");
        result[0].ShouldBe([$"{writes}", $"{writes}", "0"]);
    }

    private static async Task<int> WriteConcurrentlyAsync(MySqlDatabase database, Func<string> createSql, Func<bool> isDone)
    {
        await using var connection = await database.ConnectAsync();
        var commits = 0;
        await new Poller(TimeSpan.FromMinutes(30), TimeSpan.FromMilliseconds(10)).UntilAsync(async () =>
        {
            var error = await Record.ExceptionAsync(() => MySqlDatabase.QueryAsync(connection, $"BEGIN; {createSql()}; COMMIT"));
            commits += error is null ? 1 : 0;
            return isDone();
        });
        return commits;
    }

    private async Task CheckGeneratedScriptsAsync(MySqlDatabase database, string defaultSetting, double minShare)
    {
        var settings = Array.ConvertAll((Environment.GetEnvironmentVariable("CAVRA_ROW_DIFFERENTIAL") ?? defaultSetting).Split(':'), int.Parse);
        var columns = await database.QueryAsync(MySqlStatementGenerator.ColumnsSql);
        var generator = new MySqlStatementGenerator(settings[1], columns);
        var competitor = new MySqlStatementGenerator(settings[1] + 1, columns);
        var isDone = false;
        var locking = WriteConcurrentlyAsync(database, () => $"SELECT 1 FROM {competitor.PickTable()} LIMIT 1 FOR UPDATE SKIP LOCKED", () => isDone);
        var rowCounts = new List<int?>();
        try
        {
            while (rowCounts.Count < settings[0])
            {
                var sql = generator.CreateScript();
                rowCounts.Add((await CheckScriptAsync(database, sql, $"Seed {settings[1]}: {sql}"))?.Sum(change => change.Rows.Count));
            }
        }
        finally
        {
            isDone = true;
            await locking;
        }

        output.WriteLine($"{rowCounts.Count} scripts, {rowCounts.Count(count => count is null)} without an undo, {rowCounts.Sum()} rows");
        ((double)rowCounts.Count(count => count > 0)).ShouldBeGreaterThan(rowCounts.Count * minShare);
    }
}
