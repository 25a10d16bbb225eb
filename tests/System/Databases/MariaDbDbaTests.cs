using MySqlConnector;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class MariaDbDbaTests(DatabaseInstallationFixture fixture)
{
    private const string Schema = """
        CREATE TABLE jobs (id int PRIMARY KEY, n int); INSERT INTO jobs VALUES (1, 10), (2, 20); CREATE VIEW busy AS SELECT id FROM jobs;
        CREATE SEQUENCE ticks NOCACHE; CREATE FUNCTION tick() RETURNS int DETERMINISTIC RETURN nextval(ticks)
        """;

    [Fact]
    public async Task Check_BeforeAndAfterGrants_AgreesWithTheClientAndRunsNothing()
    {
        var server = await fixture.GetMariaDbAsync();
        using var db = new DbaDatabase(fixture, server);
        await db.CreateAsync(Schema);
        await using var idle = new MySqlConnection($"Server={server.SocketPath};User={db.Name}r;Password=correct-horse;SslMode=None;Pooling=false");
        await idle.OpenAsync();
        string[] work =
        [
            $"KILL {idle.ServerThread}", "OPTIMIZE TABLE jobs", "FLUSH STATUS", "CREATE INDEX by_n ON jobs (n)", "STOP SLAVE", "TRUNCATE jobs",
            "ALTER TABLE jobs ADD note text; INSERT INTO jobs VALUES (7, 7, 'new')", "CREATE TABLE made (n int); DROP TABLE made",
            "SET GLOBAL long_query_time = 10",
        ];
        await db.CompareWithNativeAsync(work);
        (await db.FailAsync(work[0])).ShouldContain("--for sessions");

        await db.GrantAsync("monitoring,sessions,maintenance,schema,settings,replication");

        await db.CompareWithNativeAsync(
        [
            .. work, "UPDATE jobs SET nope = 1 WHERE id = 1", "UPDATE jobs SET n = 1 WHER id = 1", "ALTER TABLE nope ADD n int",
            "DELETE FROM mysql.db WHERE 0", "DROP TABLE IF EXISTS nope",
        ]);
        await db.ReadAsync("SHOW SLAVE STATUS; SELECT count(*) FROM performance_schema.threads");
        await db.AdministerAsync($"GRANT EXECUTE ON {db.Name}.* TO {db.Writer}");
        var run = await db.SubmitAsync("UPDATE jobs SET n = 1 WHERE n LIKE 7 ESCAPE tick()", "ALTER TABLE jobs ADD m int", "INSERT jobs SET id = 8, m = 1");
        (await db.AdministerAsync("SELECT next_not_cached_value FROM ticks")).ShouldBe("1");
        await db.ApproveAsync(run);
    }

    [Fact]
    public async Task ExplainAndBackslashCommands_AskNobodyAndAgreeWithTheClient()
    {
        using var db = new DbaDatabase(fixture, await fixture.GetMariaDbAsync());
        await db.CreateAsync(Schema);
        const string Explain = "EXPLAIN DELETE FROM jobs WHERE id = 1 LIMIT 1";

        (await db.ReadAsync(Explain)).ShouldMatch((await db.AdministerAsync(Explain)).Replace("\t", " +", StringComparison.Ordinal));
        (await db.ReadAsync(@"\d jobs")).ShouldMatch(@"(?s)int\(11\).*PRIMARY");
        (await db.ReadAsync(@"\d jobs", "--csv")).ShouldContain($"{db.Name},n,int,YES");
        (await db.ReadAsync("\\l\n\\dt+ j*\n\\di\n\\dv\n\\ds\n\\df\n\\du\n\\dp\n\\dx\n\\dconfig port\n\\sv busy"))
            .ShouldMatch("(?s)InnoDB.*PRIMARY.*busy.*ticks.*PROCESS.*port.*CREATE");
        (await db.ReadAsync(@"SELECT * FROM jobs\G")).ShouldContain("-[ RECORD 2 ]\nid | 2\nn  | 20\n");
        (await db.FailAsync(@"\d missing", "--csv")).ShouldContain("doesn't exist");
    }
}
