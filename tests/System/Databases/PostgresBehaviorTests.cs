using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests that SQL means what it means in <c>psql</c>, and that skipped or partial work is reported.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class PostgresBehaviorTests(DatabaseInstallationFixture fixture) : IAsyncLifetime
{
    private const string Change = "UPDATE team.items SET n = n + 1 WHERE id = 1";
    private const string Rollback = "UPDATE team.items SET n = -1 WHERE id = 1";

    private SqlTarget _target = null!;

    private string WriterConnectionString =>
        $"Host={Path.GetDirectoryName(fixture.SocketPath)};Port={new Uri(fixture.Url).Port};Username=writer;Database=shop;Pooling=false";

    public async ValueTask InitializeAsync()
    {
        _target = await SqlTarget.AddPostgresAsync(fixture);
        await fixture.QueryAsync("""
            CREATE SCHEMA team AUTHORIZATION writer CREATE TABLE items (id int PRIMARY KEY, n int, code text);
            INSERT INTO team.items VALUES (1, 10, '9'), (2, 10, '8');
            GRANT USAGE ON SCHEMA team TO reader; GRANT SELECT ON team.items TO reader
            """);
    }

    public async ValueTask DisposeAsync()
    {
        _target.Dispose();
        await fixture.QueryAsync("DROP SCHEMA team CASCADE; ALTER ROLE reader RESET ALL; GRANT SELECT ON pg_locks TO PUBLIC");
    }

    [Theory]
    [InlineData("CREATE UNIQUE INDEX CONCURRENTLY items_pkey ON team.items (id)", "^failed: not_run")]
    [InlineData("UPDATE team.items SET n = 0 WHERE id = 3", "^failed: not_run")]
    [InlineData("VACUUM ANALYZE orders", "^failed: .*skipped")]
    [InlineData("ANALYZE orders", "^failed: .*skipped")]
    [InlineData("ANALYZE team.items; ANALYZE orders", "^failed: .*skipped")]
    public async Task Step_DoesNothing_FailsWithoutRollback(string sql, string expected)
    {
        (await _target.RunStepAsync(sql, Rollback, "expect: {stdout_matches: ^1 row|done}")).Summary.ShouldMatch(expected);
        (await ReadAsync()).ShouldBe("10,10");
    }

    [Fact]
    public async Task ConcurrentIndex_BuildFails_PausesAndIsNotAcceptedLater()
    {
        const string Sql = "SET search_path = team; CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS one ON items (n)";

        (await _target.RunStepAsync(Sql, Rollback)).Summary.ShouldMatch("^paused: failed.*invalid index one");
        (await _target.RunStepAsync(Sql, Rollback)).Summary.ShouldMatch("^failed: not_run.*invalid index one");
        (await ReadAsync()).ShouldBe("10,10");
    }

    [Fact]
    public async Task ConcurrentIndex_WaitsForLocks_HasTheStepsTimeout()
    {
        await fixture.QueryAsync("""
            CREATE FUNCTION team.check_timeout(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
            AS $$ BEGIN ASSERT current_setting('lock_timeout') = '10min'; RETURN n; END $$
            """);

        var run = await _target.RunStepAsync("CREATE INDEX CONCURRENTLY ON team.items (team.check_timeout(n))", Rollback, "timeout: 10m");

        run.Summary.ShouldStartWith("completed");
    }

    [Fact]
    public async Task ConcurrentIndex_TimesOut_ReportsTheInvalidIndex()
    {
        await using var application = new NpgsqlConnection(WriterConnectionString);
        await application.OpenAsync();
        await using var snapshot = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", application);
        await snapshot.ExecuteNonQueryAsync();

        var run = await _target.RunStepAsync("CREATE INDEX CONCURRENTLY ON team.items (n)", Rollback, "timeout: 3s");

        run.Summary.ShouldMatch("^paused: failed.*invalid index team.items_n_idx");
    }

    [Theory]
    [InlineData(true, "completed", "11,10")]
    [InlineData(false, "failed: not_run", "10,10")]
    public async Task Commit_ResponseLost_AsksTheServer(bool isDelivered, string expected, string values)
    {
        using var proxy = new CommitCuttingProxy(new Uri(fixture.Url).Port);
        using var target = await SqlTarget.AddPostgresAsync(fixture, proxy.Port);
        var cut = proxy.CutNextCommitAsync(isDelivered, () => Task.CompletedTask);

        (await target.RunStepAsync(Change, Rollback)).Summary.ShouldStartWith(expected);

        await cut;
        (await ReadAsync()).ShouldBe(values);
    }

    [Theory]
    [InlineData("")]
    [InlineData("preview: auto, rollback: auto")]
    public async Task Inputs_WithDeclaredTypes_ActLikeLiteralsOrFitTheirColumn(string fields)
    {
        const string Sql = "UPDATE team.items SET n = n * {{inputs.rate}} WHERE {{inputs.ten}} > {{inputs.nine}}; "
            + "UPDATE team.items SET n = n + 1 WHERE code IN ({{inputs.nine}})";

        var run = await _target.RunAsync($$"""
            inputs: [{name: rate, type: number, default: 1.5}, {name: ten, type: integer, default: 10}, {name: nine, type: integer, default: 9}]
            steps: [{name: Change, sql: '{{Sql}}', {{fields}}}]
            """);

        (await ReadAsync()).ShouldBe("16,15", run.Summary);
    }

    [Fact]
    public async Task Reads_InOneScript_ShareAReadOnlySessionWithTheServersIsolation()
    {
        await fixture.QueryAsync("""
            ALTER ROLE reader SET default_transaction_isolation = 'repeatable read';
            CREATE VIEW team.unlock AS SELECT set_config('transaction_read_only', NULL, true); GRANT SELECT ON team.unlock TO reader
            """);

        // The first result is cut off, which fails the command but not the later statements.
        var printed = await fixture.RunFailingAsync("sql", _target.Name, """
            SET search_path = team; SELECT a.id FROM public.orders a, public.orders b, public.orders c; SELECT * FROM unlock;
            SELECT concat_ws('/', sum(n), current_setting('transaction_isolation'), current_setting('transaction_read_only')) FROM items
            """);

        printed.ShouldContain("20/repeatable read/on");
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    [InlineData("table")]
    public async Task Export_CutOff_Fails(string format) =>
        (await fixture.RunFailingAsync("sql", _target.Name, "SELECT generate_series(0, 10000)", "-o", format)).ShouldContain("incomplete");

    [Fact]
    public async Task RowSecurity_CatalogIsRestricted_ChangeStillCommits()
    {
        await fixture.QueryAsync("REVOKE SELECT ON pg_locks FROM PUBLIC");

        var run = await _target.RunStepAsync(Change, Rollback);

        $"{run.View["outputs"]}".ShouldContain("pg_locks");
        (await ReadAsync()).ShouldBe("11,10");
    }

    [Fact]
    public async Task RowSecurity_AppliesToTheUser_IsReportedInChecksResultsAndPreviews()
    {
        const string Warning = "row-level security.*team.items";
        await fixture.QueryAsync("ALTER TABLE team.items ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY");

        (await fixture.RunAsync("db", "check", _target.Name)).ShouldMatch(Warning);
        (await _target.ReadCsvAsync("SELECT count(*) FROM team.items")).ShouldMatch(Warning);
        (await _target.ReadCsvAsync("SELECT count(*) FROM orders")).ShouldBe("count\n2000\n");
        foreach (var fields in new[] { "", "preview: auto" })
        {
            var run = await _target.RunAsync($"steps: [{{name: Change, sql: {Change}, {fields}}}]");
            run.Summary.ShouldStartWith("completed");
            $"{run.View["outputs"]!["1"]}".ShouldMatch(Warning);
            (await fixture.RunAsync("run", "result", $"{run.Id}", "--step", "1")).ShouldMatch(Warning);
        }
    }

    [Theory]
    [InlineData("sql: 'SET search_path = team; CREATE TEMP TABLE orders (); SELECT pg_advisory_lock(1)'", "completed")]
    [InlineData("sql: 'SET search_path = team; VACUUM items'", "completed")]
    [InlineData("sql: 'SET search_path = team; VACUUM missing'", "failed")]
    [InlineData("sql: \"UPDATE team.items SET code = set_config('search_path', 'team', false) WHERE id = 1\", rollback: auto", "completed")]
    [InlineData("connector: sql, command: ['URL', 'SET search_path = team']", "completed")]
    public async Task Step_BehindPgBouncer_LeavesNoSessionState(string step, string state)
    {
        TestPrograms.Require("pgbouncer");
        using var pooler = await PgBouncerProcess.StartAsync(WriterConnectionString, "transaction");
        using var proxy = new UnixSocketTcpProxy(pooler.SocketPath);
        using var target = await SqlTarget.AddPostgresAsync(fixture, proxy.Port);
        step = step.Replace("URL", $"postgresql://writer@127.0.0.1:{proxy.Port}/shop");

        (await target.RunAsync($"steps: [{{name: Change, on_failure: fail, {step}}}]")).Summary.ShouldStartWith(state);

        // A step uses up to two server connections.
        await using var source = NpgsqlDataSource.Create(pooler.ToPooledConnectionString(WriterConnectionString));
        await using var first = await source.OpenConnectionAsync();
        await using var second = await source.OpenConnectionAsync();
        foreach (var connection in new[] { first, second })
        {
            await using var command = new NpgsqlCommand("BEGIN; SELECT count(*) || '/' || current_setting('statement_timeout') FROM orders", connection);
            (await command.ExecuteScalarAsync()).ShouldBe("2000/0");
        }
    }

    private Task<string?> ReadAsync() => fixture.QueryAsync("SELECT string_agg(n::text, ',' ORDER BY id) FROM team.items");
}
