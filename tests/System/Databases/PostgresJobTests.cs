using System.Text.Json.Nodes;
using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Schema changes, backfills and long scripts in prod, compared with psql as the application's role.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class PostgresJobTests(DatabaseInstallationFixture fixture) : IAsyncLifetime
{
    private const string Backfill = """
        DO $$ BEGIN
            FOR batch IN 1..3 LOOP
                UPDATE jobs SET n = 6 / (LAST - batch) WHERE id = batch;
                COMMIT;
                RAISE NOTICE 'batch % of jobs', batch;
                PERFORM pg_advisory_xact_lock(7);
            END LOOP;
        END $$
        """;

    private readonly DbaDatabase _db = new(fixture, null);

    public async ValueTask InitializeAsync() => await _db.CreateAsync($"""
        CREATE ROLE {_db.Name} LOGIN PASSWORD 'correct-horse'; ALTER DATABASE {_db.Name} OWNER TO {_db.Name};
        CREATE TABLE jobs (id int PRIMARY KEY, n int); INSERT INTO jobs SELECT generate_series(1, 1000), 0; ALTER TABLE jobs OWNER TO {_db.Name}
        """);

    public ValueTask DisposeAsync()
    {
        _db.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task NewObjects_WithAnOwnerRole_EndAsWithPsqlAsThatRole()
    {
        const string Script = """
            CREATE TABLE NAME (id serial PRIMARY KEY); INSERT INTO NAME DEFAULT VALUES; CREATE VIEW NAME_view AS SELECT * FROM NAME;
            DO $$ BEGIN CREATE TABLE NAME_part (id int); END $$; SELECT id INTO NAME_copy FROM jobs; CREATE TYPE NAME_kind AS ENUM ('a');
            ALTER DEFAULT PRIVILEGES GRANT USAGE ON TYPES TO pg_monitor; CREATE ROLE NAME_DATABASE
            """;
        const string Describe = """
            SELECT replace(relname, 'NAME', ''), relowner::regrole, relacl FROM pg_class WHERE relname LIKE 'NAME%' ORDER BY 1;
            SELECT typowner::regrole FROM pg_type WHERE typname = 'NAME_kind';
            SELECT defaclrole::regrole FROM pg_default_acl WHERE defaclobjtype = 'T'
            """;
        await fixture.RunAsync("db", "edit", _db.Name, "--owner-role", _db.Name);
        (await _db.FailAsync("CREATE TABLE early (id int)")).ShouldMatch("membership in the owner role .* --for schema");
        await _db.GrantAsync("schema,users");

        var run = await _db.SubmitAsync(Fill(Script, "ours"));
        run.View["steps"]![1]!["fields"]!.ToJsonString().ShouldContain($"as the role {_db.Name}");
        await _db.ApproveAsync(run);

        var ours = await _db.AdministerAsync(Fill(Describe, "ours"));
        await _db.AdministerAsync($"SET ROLE {_db.Name}; {Fill(Script, "plain").Split("CREATE ROLE")[0]}");
        ours.ShouldBe(await _db.AdministerAsync(Fill(Describe, "plain")));
        ours.ShouldNotContain(_db.Writer);
        (await _db.ReadAsync("SELECT count(*) FROM ours_view", "--csv")).ShouldContain("count\n1\n");

        string Fill(string sql, string name) =>
            sql.Replace("NAME", name, StringComparison.Ordinal).Replace("DATABASE", _db.Name, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Approval_OfSchemaSessionAndSettingChanges_SaysWhatTheyAffect()
    {
        await _db.GrantAsync("schema,sessions,settings");
        await _db.AdministerAsync($"ALTER ROLE {_db.Name} SET work_mem = '7MB'; INSERT INTO jobs SELECT generate_series(1001, 200000), 0; ANALYZE");
        await using var blocker = await ConnectAsync("BEGIN; UPDATE jobs SET n = 1 WHERE id = 1");

        var run = await _db.SubmitAsync(
            $"SELECT pg_terminate_backend({blocker.ProcessID})", "ALTER TABLE jobs ALTER n TYPE bigint", "ALTER SYSTEM SET lock_timeout = '9s'",
            $"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE usename = '{_db.Name}'", "ALTER ROLE CURRENT_USER RESET jit");

        var shown = await fixture.RunAsync("run", "logs", $"{run.Id}");
        shown.ShouldContain($"Session {blocker.ProcessID}: {_db.Name}, idle in transaction for ");
        shown.ShouldMatch(@"Warning: jobs \(about 200,\d+ rows, \d+ MB\): estimated to rewrite the table, and to block reads and writes");
        shown.ShouldContain($"would wait for session {blocker.ProcessID}");
        shown.ShouldContain("lock_timeout is currently 0.");
        shown.ShouldContain("Sessions that match now: 1.");
        shown.ShouldNotContain("no problems found");
        shown.ShouldNotContain("UPDATE jobs");
        await fixture.Client.CancelSessionAsync(run.Id);
    }

    [Fact]
    public async Task Backfill_ThatCommitsInBatches_ShowsItsNoticesWhileItRuns()
    {
        await using var gate = await ConnectAsync("BEGIN; SELECT pg_advisory_xact_lock(7)");
        var run = await _db.SubmitAsync("SET lock_timeout = '1min'; " + Backfill.Replace("LAST", "4", StringComparison.Ordinal));
        (await fixture.RunAsync("approvals", "-o", "json")).ShouldContain("has no undo, and any batches");

        await fixture.Client.ApproveStepAsync(run.Id, 1);

        await fixture.Client.ReadEventsUntilAsync(run.Id, e => e.ToJsonString().Contains("notices so far: 1", StringComparison.Ordinal));
        using var progress = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Get, $"/api/v1/executions/{run.Id}/steps/2/result", null);
        (await progress.Content.ReadAsStringAsync()).ShouldContain("batch 1 of jobs");
        (await _db.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe("2");
        await gate.CloseAsync();
        new SqlRun(await fixture.Client.WaitUntilSettledAsync(run.Id)).Summary.ShouldStartWith("completed");
        (await _db.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe("11");
        (await fixture.RunAsync("run", "logs", $"{run.Id}")).ShouldNotContain("batch 1 of jobs");
    }

    [Fact]
    public async Task Backfill_ThatFailsHalfway_KeepsItsBatchesAndIsNotRetried()
    {
        var body = Backfill.Replace("LAST", "last", StringComparison.Ordinal).Replace("6 /", "n + 6 /", StringComparison.Ordinal)[2..];
        await _db.AdministerAsync($"""
            CREATE PROCEDURE fill(last int) LANGUAGE plpgsql AS {body};
            CREATE PROCEDURE once(INOUT total int) LANGUAGE plpgsql AS $$ BEGIN UPDATE jobs SET n = 1; total := 1 / total; END $$
            """);
        await fixture.Client.PutRunbookAsync(_db.Name, $$$"""
            runbook_id: {{{_db.Name}}}
            title: Fill
            database: {{{_db.Name}}}
            steps: [{name: Fill, sql: CALL fill(3), irreversible: true, retry: {max_attempts: 2, backoff: 1s}}]
            """);

        var id = await fixture.Client.StartSessionAsync(_db.Name, _db.Name, "prod-standard");
        await fixture.Client.WaitForEventAsync(id, "approval.requested");
        await fixture.Client.ApproveStepAsync(id, 1);
        var run = new SqlRun(await fixture.Client.WaitUntilSettledAsync(id));

        run.Summary.ShouldMatch("paused: failed .*batches that were committed stay");
        (await _db.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe("9");
        await fixture.Client.CancelSessionAsync(id);
        var atomic = await _db.SubmitAsync("CALL once(0)");
        await fixture.Client.ApproveStepAsync(atomic.Id, 1);
        new SqlRun(await fixture.Client.WaitUntilSettledAsync(atomic.Id)).Summary.ShouldContain("nothing was changed");
        (await _db.FailAsync($"BEGIN; UPDATE jobs SET n = 1 WHERE id = 1; {Backfill}; COMMIT")).ShouldContain("Send it on its own");
    }

    [Fact]
    public async Task NestedSql_HasATransactionForEachItem_AndARetryContinuesAtTheFailedOne()
    {
        await _db.AdministerAsync("ALTER TABLE jobs ADD CONSTRAINT small CHECK (n < 30)");
        await fixture.Client.PutRunbookAsync(_db.Name, $$$"""
            runbook_id: {{{_db.Name}}}
            database: {{{_db.Name}}}
            steps:
              - {id: due, sql: SELECT id FROM jobs WHERE id <= 4 ORDER BY id, outputs: [{name: ids, column: id, type: list}]}
              - for_each: "{{steps.due.ids}}"
                steps:
                  - {id: price, sql: "SELECT id * 10 AS total FROM jobs WHERE id = {{item}}", outputs: [{name: total, column: total}]}
                  - {sql: "UPDATE jobs SET n = n + {{steps.price.total}} WHERE id = {{item}}", max_rows: 1, irreversible: true}
            """);
        var id = await fixture.Client.StartSessionAsync(_db.Name, _db.Name, "prod-standard");

        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.WaitUntilSettledAsync(id));

        (await fixture.Client.WaitUntilSettledAsync(id))["detail"]!.ToString().ShouldContain("failed at item 3 of 4");
        await _db.AdministerAsync("ALTER TABLE jobs DROP CONSTRAINT small");
        await fixture.Client.SendDirectiveAsync(id, "retry");
        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.WaitUntilSettledAsync(id));
        await fixture.Client.WaitForEndAsync(id);
        (await _db.AdministerAsync("SELECT n FROM jobs WHERE id <= 5 ORDER BY id")).ShouldBe("10\n20\n30\n40\n0");
    }

    [Fact]
    public async Task Batch_WithSkipLocked_NeedsOneApprovalAndLeavesTheLockedRow()
    {
        await using var other = await ConnectAsync("BEGIN; SELECT FROM jobs WHERE id = 1 FOR UPDATE");

        var run = await _db.SubmitAsync("UPDATE jobs SET n = 1 WHERE id IN (SELECT id FROM jobs ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED)");
        await _db.ApproveAsync(run);

        (await _db.AdministerAsync("SELECT id FROM jobs WHERE n = 1 ORDER BY 1")).ShouldBe("2\n3");
    }

    [Fact]
    public async Task Script_AtTheLimits_IsPreviewedAndUndone()
    {
        var comment = new string('\'', 1000);
        var statements = Enumerable.Range(1, 1000).Select(id => $"UPDATE jobs SET n = {id} WHERE id = {id}; -- {comment}\n").ToList();
        var script = string.Concat(statements);
        var (count, sum) = NightlyRun.IsActive ? (1000, "500500") : (100, "5050");

        var run = await _db.SubmitAsync(string.Concat(statements.Take(count)));
        await _db.ApproveAsync(run);

        (await _db.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe(sum);
        await _db.ApproveAsync(await _db.PostAsync($"/api/v1/executions/{run.Id}/undo", []), step: 2);
        (await _db.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe("0");
        foreach (var refused in new[] { script + "SELECT 1", script + "--" + new string('x', 20_000) })
        {
            var request = new JsonObject { ["database"] = _db.Name, ["command"] = refused };
            using var response = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", request);
            (await response.Content.ReadAsStringAsync()).ShouldMatch("1 to 1000 statements|at most 1048576");
        }
    }

    private async Task<NpgsqlConnection> ConnectAsync(string sql)
    {
        var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={new Uri(fixture.Url).Port};Username={_db.Name};Password=correct-horse;Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }
}
