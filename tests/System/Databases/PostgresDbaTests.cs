using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class PostgresDbaTests(DatabaseInstallationFixture fixture) : IAsyncLifetime
{
    private readonly DbaDatabase _db = new(fixture, null);

    public async ValueTask InitializeAsync() => await _db.CreateAsync($"""
        CREATE ROLE {_db.Name} LOGIN PASSWORD 'correct-horse';
        CREATE TABLE jobs (id serial PRIMARY KEY, n int CHECK (n >= 0)); INSERT INTO jobs (n) VALUES (10), (20);
        ALTER TABLE jobs OWNER TO {_db.Name};
        CREATE TABLE "Root's" (id int); CREATE VIEW busy AS SELECT id FROM jobs;
        CREATE FUNCTION tick() RETURNS bigint IMMUTABLE LANGUAGE sql AS $$SELECT nextval('jobs_id_seq')$$;
        CREATE SCHEMA old; CREATE TYPE old.mood AS ENUM ('ok', 'bad'); CREATE TABLE old.jobs (id int PRIMARY KEY, mood old.mood);
        INSERT INTO old.jobs VALUES (1, 'ok'); GRANT USAGE ON SCHEMA old TO PUBLIC; GRANT SELECT, UPDATE ON old.jobs TO PUBLIC
        """);

    public ValueTask DisposeAsync()
    {
        _db.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Check_BeforeAndAfterGrants_AgreesWithPsql()
    {
        string[] work =
        [
            "VACUUM (ANALYZE) public.jobs (n)", "REINDEX INDEX CONCURRENTLY jobs_pkey", "CREATE INDEX CONCURRENTLY ON jobs (n)", "CHECKPOINT",
            "ALTER TABLE jobs ADD note text; INSERT INTO jobs VALUES (7, 7, 'new')", "CREATE TABLE made (n int); ANALYZE made",
            "SELECT pg_reload_conf()", "ALTER SYSTEM RESET work_mem", "SELECT setval('jobs_id_seq', 9)", "TRUNCATE jobs", "SELECT pg_switch_wal()",
        ];
        await _db.CompareWithNativeAsync(work);
        (await _db.FailAsync("VACUUM jobs; VACUUM jobs")).ShouldContain("--for maintenance");
        (await _db.FailAsync("UPDATE jobs SET n = 1 WHERE id = 1", "--rollback", "UPDATE jobs SET m = 1")).ShouldMatch("(?s)\"m\".*rollback");

        await _db.GrantAsync("monitoring,sessions,maintenance,schema,settings,replication");

        await _db.CompareWithNativeAsync(
        [
            .. work, "VACUUM \"Root's\"", "VACUUM nope", "VACUUM", "DROP TABLE IF EXISTS nope", "ALTER TABLE jobs ADD m int; ALTER TABLE jobs ADD",
            "UPDATE jobs SET n = nwo() WHERE id = 1", "DELETE FROM old.jobs WHERE id = tick()", "CREATE ROLE nobody",
            "BEGIN; SET search_path = old; LOCK jobs; UPDATE jobs SET mood = 'bad' WHERE id = 1; COMMIT", $"ALTER DATABASE {_db.Name} SET jit = off",
        ]);
        await fixture.RunAsync("db", "edit", _db.Name, "--auto-approve-reads=false");
        (await _db.FailAsync("SELECT nope FROM jobs")).ShouldContain("\"nope\"");
    }

    [Fact]
    public async Task BlockingSession_EndedWithItsQueuedRepairs_NeedsOneApproval()
    {
        await using var blocker = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={new Uri(fixture.Url).Port};Username={_db.Name};Password=correct-horse;Pooling=false");
        await blocker.OpenAsync();
        await using var hold = new NpgsqlCommand("BEGIN; LOCK jobs", blocker);
        await hold.ExecuteNonQueryAsync();
        var terminate = $"SELECT pg_terminate_backend({blocker.ProcessID})";
        (await _db.FailAsync(terminate)).ShouldContain("--for sessions");
        await _db.GrantAsync("sessions,schema");
        // This error comes after a statement that would have waited for the lock.
        (await _db.FailAsync("ALTER TABLE jobs ADD m int; CHECKPOINT")).ShouldContain("--for maintenance");

        var run = await _db.SubmitAsync(terminate, "ALTER TABLE jobs ADD m int", "UPDATE jobs SET m = n WHERE id = 1", "VACUUM jobs");

        $"{run.View["steps"]![1]!["effect"]!["action"]}".ShouldBe("change");
        await hold.ExecuteNonQueryAsync();
        await _db.ApproveAsync(run);
        (await _db.AdministerAsync("SELECT sum(m) FROM jobs")).ShouldBe("10");
    }

    [Fact]
    public async Task Show_TimeoutThatCavraSetsForItself_IsTheServers()
    {
        await _db.AdministerAsync($"ALTER DATABASE {_db.Name} SET lock_timeout = '7min'");
        const string Sql = "SHOW lock_timeout; SELECT setting FROM pg_settings WHERE name = 'lock_timeout'; "
            + "SELECT current_setting('lock_timeout') FROM jobs";

        var (_, printed) = await fixture.TryRunAsync("sql", _db.Name, Sql, "--ticket", _db.Name);

        printed.ShouldMatch(@"(?s)7min.*420000.*\b5s");
        printed.ShouldContain("own session");
    }

    [Fact]
    public async Task CreateTable_BeforeItsApproval_SaysWhoWillOwnIt()
    {
        await _db.GrantAsync("schema");

        var run = await _db.SubmitAsync("CREATE TABLE refunds (id int)");

        (await fixture.RunAsync("run", "logs", $"{run.Id}")).ShouldContain("owned by the write user");
    }

    [Fact]
    public async Task QueuedTransactions_WithSettingsAndQueries_ArePreviewedApprovedAndUndoneTogether()
    {
        const string Read = "SELECT sum(n) || ' ' || (SELECT mood FROM old.jobs) FROM jobs";

        var run = await _db.SubmitAsync(
            "BEGIN; SET LOCAL lock_timeout = '1h'; SELECT * FROM jobs FOR UPDATE; UPDATE jobs SET n = 11 WHERE id = 1; SHOW lock_timeout; COMMIT;",
            "UPDATE jobs SET n = n * 2 WHERE n = 11 -- depends on the first",
            "BEGIN WORK; SET LOCAL search_path = old; UPDATE jobs SET mood = 'bad' WHERE id = 1; SELECT mood || '!' FROM jobs; COMMIT WORK");

        run.View["steps"]!.AsArray().Select(step => $"{step!["effect"]!["reversal"]}").ShouldBe(["exact", "exact"]);
        (await fixture.RunAsync("run", "result", $"{run.Id}")).ShouldMatch(@"(?s)\+ +1 +22.*lock_timeout\n2s.*bad!");
        (await _db.AdministerAsync(Read)).ShouldBe("30 ok");
        await _db.ApproveAsync(run);
        (await _db.AdministerAsync(Read)).ShouldBe("42 bad");
        await _db.ApproveAsync(await _db.PostAsync($"/api/v1/executions/{run.Id}/undo", []), step: 2);
        (await _db.AdministerAsync(Read)).ShouldBe("30 ok");
        (await _db.FailAsync("UPDATE jobs SET n = 0 WHERE id = 1; SELECT 1 / min(n) FROM jobs")).ShouldContain("division by zero");
    }

    [Fact]
    public async Task ExplainAndBackslashCommands_AskNobodyAndAgreeWithPsql()
    {
        const string Explain = "EXPLAIN (COSTS OFF) DELETE FROM jobs";
        (await _db.ReadAsync($"BEGIN; {Explain}; ROLLBACK")).ShouldContain(await _db.AdministerAsync(Explain));
        foreach (var command in new[] { @"\di", @"\dv", @"\ds", @"\df public.t*", @"\dt+ old.*", @"\dp public.j?bs" })
        {
            var expected = (await _db.AdministerAsync(command)).Split('|');
            (await _db.ReadAsync(command, "--csv")).ShouldContain($"\n{expected[0]},{expected[1]},");
        }

        (await _db.ReadAsync(@"\d old.jobs", "--csv")).ShouldEndWith("column_default\nold,id,integer,NO,\nold,mood,old.mood,YES,\n");
        (await _db.ReadAsync(@"\d JOBS")).ShouldMatch(@"(?s)jobs_pkey.*CHECK \(n >= 0\)");
        (await _db.ReadAsync(@"\sf tick")).ShouldContain(await _db.AdministerAsync(@"\sf tick"));
        (await _db.ReadAsync("\\l+\n\\dn\n\\du\n\\dx\n\\dm+\n\\dconfig work*\n\\sv busy")).ShouldMatch("(?s)template1.*old.*plpgsql.*work_mem.*FROM jobs");
        (await _db.ReadAsync("\\x\nSELECT * FROM jobs")).ShouldContain("-[ RECORD 2 ]\nid | 2\nn  | 20\n");
        (await _db.FailAsync(@"\d missing")).ShouldContain("does not exist");
    }
}
