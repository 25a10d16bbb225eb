using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Callers;
using Cavra.Actors.SystemTests.Credentials;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests automatic previews and rollbacks of rows in prod, with a real server, worker, CLI and PostgreSQL.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed partial class RowChangeSystemTests(DatabaseInstallationFixture fixture, ITestOutputHelper output) : IAsyncLifetime
{
    private const string Planted = "plantedcell7e41b0";
    private const string Original = $"(1,{Planted}) (2,free) 1001";
    private const string Upgrade = "UPDATE accounts SET plan = 'pro' WHERE id = 1";

    private readonly string _name = $"rows-{Guid.NewGuid():N}"[..16];
    private readonly CommitCuttingProxy _proxy = new(new Uri(fixture.Url).Port);

    private RetryingSessionClient Client => fixture.Client;

    public async ValueTask InitializeAsync()
    {
        await fixture.QueryAsync($"""
            CREATE TABLE accounts (id serial PRIMARY KEY, plan text CHECK (plan <> ''));
            CREATE TABLE seats (id serial PRIMARY KEY, account int REFERENCES accounts ON DELETE CASCADE ON UPDATE CASCADE);
            INSERT INTO accounts (plan) VALUES ('{Planted}'), ('free'); INSERT INTO seats (account) SELECT 2 FROM generate_series(1, 1001);
            GRANT SELECT, INSERT, UPDATE, DELETE ON accounts, seats TO writer; GRANT USAGE ON accounts_id_seq TO writer
            """);
        await fixture.AddDatabaseAsync(_name, $"postgresql://127.0.0.1:{_proxy.Port}/shop", "prod", "--allow-previews");
    }

    public async ValueTask DisposeAsync()
    {
        _proxy.Dispose();
        await fixture.QueryAsync("DROP TABLE seats, accounts CASCADE");
    }

    [Fact]
    public async Task AdHocChange_OneApprovalOfItsRows_IsCommittedAndUndoneWithoutValuesInTheEvidence()
    {
        var run = await StartAsync($"{Upgrade}; INSERT INTO accounts (plan) VALUES ('new')");
        await WaitForApprovalAsync(run);

        await fixture.WaitForSessionsAsync(0);
        (await ReadAsync()).ShouldBe(Original);
        (await RunAsync("approvals", $"{run}")).ShouldMatch($@"(?s)- +1 +{Planted}\n\+ +1 +pro.*\+ +\(generated\) +new");
        var changed = FindEvidence(await ApproveAsync(run));
        (await ReadAsync())!.ShouldMatch(@"^\(1,pro\) \(2,free\) \(\d+,new\)");

        var undo = await PostAsync($"/api/v1/executions/{run}/undo", []);
        await WaitForApprovalAsync(undo);
        var restored = FindEvidence(await ApproveAsync(undo));

        (await ReadAsync()).ShouldBe(Original);
        (await RunAsync("run", "logs", $"{undo}")).ShouldContain("deleted 1 row");
        $"{changed["table"]} {changed["deleted"]} {changed["updated"]} {changed["inserted"]}".ShouldBe("public.accounts 0 1 1");
        $"{restored["after_hash"]}".ShouldBe($"{changed["before_hash"]}");
        $"{restored["after_hash"]}".ShouldNotBe($"{changed["after_hash"]}");
        var evidence = await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run);
        evidence.ShouldContain($"{changed["before_hash"]}");
        (evidence + await VaultInstallationFixture.DumpDatabaseAsync(fixture.Installation)).ShouldNotContain(Planted);
        VaultInstallationFixture.FindFilesContaining(fixture.Installation, Planted).ShouldBeEmpty();
    }

    [Fact]
    public async Task StandingApproval_ForAnyValue_NeedsNobody_AndItsLimitCountsCascades()
    {
        await SaveAsync("irreversible: true");
        string[] request = ["grant", "request", "--group", "operator", "--runbook", "rb-" + _name, "--env", "prod", "--for", "1d", "-o", "json"];
        (await fixture.RunFailingAsync(request)).ShouldMention("max_rows ... rollback: auto");
        await SaveAsync("rollback: auto");
        var asking = (long)JsonNode.Parse(await RunAsync(request))!["session_id"]!;
        await WaitForApprovalAsync(asking);
        (await RunAsync("approvals", $"{asking}")).ShouldMention("any valid value ... at most 1 row");
        await RunAsync("approve", $"{asking}", "--as", "approver");

        (await StartAndWaitAsync(1)).ShouldBe("session.completed");
        (await StartAndWaitAsync(2)).ShouldBeOneOf("session.failed", "session.paused");

        (await ReadAsync()).ShouldBe($"(2,free) (101,{Planted}) 1001");

        Task SaveAsync(string rollback) => Client.PutRunbookAsync("rb-" + _name, $$$"""
            inputs: [{name: id, type: integer, required: true}]
            steps: [{database: {{{_name}}}, sql: "UPDATE accounts SET id = id + 100 WHERE id = {{inputs.id}}", max_rows: 1, {{{rollback}}} }]
            """);

        async Task<string> StartAndWaitAsync(int id)
        {
            var started = await RunAsync("run", "start", "rb-" + _name, "--env", "prod", "-i", $"id={id}", "--as", "operator", "-o", "json");
            var events = await Client.ReadEventsUntilAsync(
                (long)JsonNode.Parse(started)!["session_id"]!,
                e => $"{e["payload"]!["to"]}" is "completed" or "failed" or "paused" or "waiting_for_approval");
            return $"{events[^1]["event"]}";
        }
    }

    [Fact]
    public async Task Runbook_LoopsOverAColumn_WithOneApproval_AndRunsItsSqlCleanup()
    {
        await Client.PutRunbookAsync("rb-" + _name, $$$"""
            database: {{{_name}}}
            steps:
              - {id: found, sql: "SELECT id FROM accounts ORDER BY id", outputs: [{name: ids, column: id, type: list}]}
              - {id: total, sql: "SELECT count(*) AS n FROM seats", outputs: [{name: n, column: n}]}
              - for_each: "{{steps.found.ids}}"
                sql: UPDATE accounts SET plan = {{steps.total.n}} WHERE id = {{item}}
                rollback: auto
              - {sql: "UPDATE accounts SET plan = '' WHERE id = 1", irreversible: true}
              - {sql: "UPDATE accounts SET plan = plan || '!' WHERE id = 2", irreversible: true, always: true}
            """);
        var run = await Client.StartSessionAsync(_name, "rb-" + _name, "prod-standard");
        var requests = 0;

        for (var state = ""; state != "paused";)
        {
            var session = await Client.WaitUntilSettledAsync(run);
            state = $"{session["state"]}";
            state.ShouldBeOneOf(["waiting_for_approval", "paused"], session.ToJsonString());
            if (state == "paused")
                continue;
            var step = (int)session["approvals"]!.AsArray()[^1]!["step_numbers"]![0]!;
            requests += step > 2 ? 1 : 0;
            await Client.ApproveStepAsync(run, step);
        }

        requests.ShouldBe(1);
        (await ReadAsync()).ShouldBe("(1,1001) (2,1001!) 1001");
        await RunAsync("run", "cancel", $"{run}", "--reason", "test");
    }

    [Fact]
    public async Task UndoAll_RowChangedTwiceAndWrittenRollback_NeedsOneApproval()
    {
        var written = await PostAsync("/api/v1/commands", new()
        {
            ["database"] = _name,
            ["ticket_id"] = _name,
            ["command"] = "UPDATE accounts SET plan = 'trial' WHERE id = 2",
            ["rollback"] = "UPDATE accounts SET plan = 'free' WHERE id = 2",
        });
        await WaitForApprovalAsync(written);
        await ApproveAsync(written, step: 1);
        foreach (var sql in new[] { Upgrade, "UPDATE accounts SET plan = 'max' WHERE id = 1" })
        {
            var run = await StartAsync(sql);
            await WaitForApprovalAsync(run);
            await ApproveAsync(run);
        }

        var undo = await PostAsync("/api/v1/executions/undo", new() { ["ticket_id"] = _name });

        await WaitForApprovalAsync(undo);
        (await RunAsync("approvals", $"{undo}")).ShouldNotContain("anyway");
        await ApproveAsync(undo);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Fact]
    public async Task Undo_SettingThatWasReloaded_ReloadsAgain()
    {
        const string Setting = "log_parameter_max_length";
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));
        await fixture.QueryAsync($"GRANT ALTER SYSTEM ON PARAMETER {Setting} TO writer; GRANT EXECUTE ON FUNCTION pg_reload_conf TO writer");
        var change = await ChangeAsync($"ALTER SYSTEM SET {Setting} = 77", "rollback", $"ALTER SYSTEM RESET {Setting}");
        await ChangeAsync("SELECT pg_reload_conf()", "no_rollback", "it only reloads");
        await poller.UntilAsync(async () => await fixture.QueryAsync($"SHOW {Setting}") == "77B");

        await ApproveFullyAsync(await PostAsync($"/api/v1/executions/{change}/undo", []));

        await poller.UntilAsync(async () => await fixture.QueryAsync($"SHOW {Setting}") == "-1");
        await fixture.QueryAsync($"REVOKE ALL ON PARAMETER {Setting} FROM writer; REVOKE ALL ON FUNCTION pg_reload_conf FROM writer");

        async Task<long> ChangeAsync(string sql, string field, string value) => await ApproveFullyAsync(
            await PostAsync("/api/v1/commands", new() { ["database"] = _name, ["ticket_id"] = _name, ["command"] = sql, [field] = value }));

        async Task<long> ApproveFullyAsync(long run)
        {
            if ((await WaitForApprovalAsync(run)).Contains("2 of", StringComparison.Ordinal))
                await Client.ApproveStepAsync(run, 1, voter: "approver2");
            await ApproveAsync(run, step: 1);
            return run;
        }
    }

    [Fact]
    public async Task CascadeAboveThePolicysRowCount_NeedsTwoApprovals_AndSoDoesItsUndoOverALaterEdit()
    {
        var run = await StartAsync("UPDATE accounts SET id = 9 WHERE id = 2");
        (await WaitForApprovalAsync(run)).ShouldContain("many-rows");
        (await fixture.RunAsync("run", "result", $"{run}", "--as", "approver")).Split('\n').Count(line => line.StartsWith('+')).ShouldBe(1002);
        await Client.ApproveStepAsync(run, 2, voter: "approver2");
        await ApproveAsync(run);
        await fixture.QueryAsync("UPDATE accounts SET plan = 'theirs' WHERE id = 9");

        var undo = await PostAsync($"/api/v1/executions/{run}/undo", []);

        (await WaitForApprovalAsync(undo)).ShouldContain("many-rows");
        (await RunAsync("approvals", $"{undo}")).ShouldMatch("(?s)restores anyway.*by others since.*theirs.*not shown here");
        await Client.ApproveStepAsync(undo, 2, voter: "approver2");
        await ApproveAsync(undo);
        (await ReadAsync()).ShouldBe(Original.Replace("free", "theirs"));
    }

    [Fact]
    public async Task MarkdownChange_ValueAskedDuringTheRun_IsPreviewedAndCanBeUndone()
    {
        await File.WriteAllTextAsync(
            Path.Combine(fixture.Installation.Data.Root, $"rb-{_name}.md"),
            $"---\nrunbook: {{database: {_name}}}\n---\n# Upgrade\n\n```sql\nUPDATE accounts SET plan = 'pro' WHERE id = <account>;\n```\n");
        (await RunAsync("runbook", "apply", $"rb-{_name}.md")).ShouldNotContain("examples");
        var run = await Client.StartSessionAsync(_name, $"rb-{_name}", "prod-standard");
        await Client.WaitForPauseAsync(run);

        await RunAsync("run", "answer", $"{run}", "--value", "account=1");

        await WaitForApprovalAsync(run);
        (await RunAsync("approvals", $"{run}")).ShouldContain(Planted);
        await ApproveAsync(run, step: 3);
        (await ReadAsync()).ShouldStartWith("(1,pro) (2,free)");
        var undo = await PostAsync($"/api/v1/executions/{run}/undo", []);
        await WaitForApprovalAsync(undo);
        await ApproveAsync(undo);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Fact]
    public async Task GeneratedTime_IsShown_AndPausesOnlyIfItMovesByMoreThanTheClock()
    {
        await fixture.QueryAsync("ALTER TABLE accounts ADD days int DEFAULT 30, ADD ends timestamptz, ADD seen timestamptz");
        var run = await StartAsync("UPDATE accounts SET ends = now() + days * interval '1 day', seen = date_trunc('second', now()) WHERE id = 1");
        await WaitForApprovalAsync(run);
        (await RunAsync("approvals", $"{run}")).ShouldMatch(@"(?s)ends \(generated\).*\+ +1 +\d{4}-\d\d-\d\d");
        await fixture.QueryAsync("UPDATE accounts SET days = 31");

        await Client.ApproveStepAsync(run, 2);

        string.Concat(await Client.WaitForPauseAsync(run)).ShouldContain("digest_mismatch");
        await Client.SendDirectiveAsync(run, "retry");
        await WaitForApprovalAsync(run, count: 2);
        await ApproveAsync(run);
    }

    [Fact]
    public async Task InheritedRowsAboveMaxRows_Preview_FailsBeforeApproval()
    {
        await fixture.QueryAsync("CREATE TABLE old () INHERITS (accounts); INSERT INTO old VALUES (1, 'a'), (1, 'b'); GRANT ALL ON old TO writer");

        (await fixture.RunFailingAsync("sql", _name, Upgrade, "--max-rows", "1", "-t", _name)).ShouldMention("3 rows ... max_rows");
    }

    [Fact]
    public async Task OlderChangeUndone_UndoOfTheNewer_DoesNotBringItBack()
    {
        var older = await FinishAsync(await StartAsync(Upgrade));
        var newer = await FinishAsync(await StartAsync("UPDATE accounts SET plan = 'max' WHERE id = 1"));
        await FinishAsync(await PostAsync($"/api/v1/executions/{older}/undo", []));

        var undo = await PostAsync($"/api/v1/executions/{newer}/undo", []);

        var events = await Client.ReadEventsUntilAsync(undo, e => $"{e["event"]}" is "execution.step.failed" or "execution.step.completed");
        $"{events[^1]["payload"]!["detail"]}".ShouldMention("bring back");
        (await ReadAsync()).ShouldBe(Original);

        async Task<long> FinishAsync(long run)
        {
            await WaitForApprovalAsync(run);
            await ApproveAsync(run);
            return run;
        }
    }

    [Fact]
    public async Task DatabaseAddressChanged_Undo_IsRefused()
    {
        var run = await StartAsync(Upgrade);
        await WaitForApprovalAsync(run);
        await ApproveAsync(run);
        await RunAsync("db", "edit", _name, "--url", $"postgresql://127.0.0.1:{_proxy.Port}/postgres");

        (await fixture.RunFailingAsync("run", "undo", $"{run}")).ReplaceLineEndings(" ").ShouldMention("/shop ... /postgres");
    }

    [Fact]
    public async Task RowEditedAfterThePreview_Approved_PausesUntilANewPreviewIsApproved()
    {
        var run = await StartAsync(Upgrade);
        await WaitForApprovalAsync(run);
        await fixture.QueryAsync("UPDATE accounts SET plan = 'theirs' WHERE id = 1");

        await Client.ApproveStepAsync(run, 2);

        string.Concat(await Client.WaitForPauseAsync(run)).ShouldContain("digest_mismatch");
        (await ReadAsync()).ShouldStartWith("(1,theirs)");
        await Client.SendDirectiveAsync(run, "retry");
        await WaitForApprovalAsync(run, count: 2);
        (await RunAsync("run", "result", $"{run}", "--step", "1", "--as", "approver")).ShouldContain("theirs");
        (await RunAsync("run", "result", $"{run}", "--step", "1")).ShouldNotContain("theirs");
        await ApproveAsync(run);
        (await RunAsync("run", "result", $"{run}", "--step", "1")).ShouldContain("theirs");
        (await ReadAsync()).ShouldStartWith("(1,pro)");
    }

    [Theory]
    [InlineData("UPDATE accounts SET plan = '' WHERE id = 2", "violates check constraint")]
    [InlineData("UPDATE accounts SET nope = 1 WHERE id = 2", "column \"nope\"")]
    [InlineData("SELEC 1", "typos")]
    public async Task PreviewFails_CavraSql_PrintsTheReasonAndAsksNobody(string sql, string expected)
    {
        var printed = await fixture.RunFailingAsync("sql", _name, sql, "-t", _name);

        output.WriteLine(printed);
        printed.ShouldContain(expected);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CommitLost_StepWithOnlyAnAutomaticRollback_ReportsWhatTheServerDid(bool isDelivered)
    {
        await Client.PutRunbookAsync(
            $"rb-{_name}", $"runbook_id: rb-{_name}\ntitle: Rows\ndatabase: {_name}\nsteps: [{{name: Upgrade, sql: {Upgrade}, rollback: auto}}]");
        var run = await Client.StartSessionAsync(_name, $"rb-{_name}", "prod-standard");
        await WaitForApprovalAsync(run);
        var cut = _proxy.CutNextCommitAsync(isDelivered, () => Task.CompletedTask);

        await Client.ApproveStepAsync(run, 1);

        await cut;
        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" is "execution.step.completed" or "execution.step.failed");
        string.Concat(events).ShouldContain(isDelivered ? "1 row changed" : "COMMIT was lost");
        (await ReadAsync() != Original).ShouldBe(isDelivered);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task WorkerKilledAtCommit_Rollback_RestoresOnlyACommittedChangeAndPausesAtALaterEdit(bool isDelivered)
    {
        var run = await StartAsync(Upgrade);
        await WaitForApprovalAsync(run);
        var cut = _proxy.CutNextCommitAsync(isDelivered, () =>
        {
            fixture.Installation.WorkerProcesses["local-1"].Kill();
            return fixture.Installation.WorkerProcesses["local-1"].WaitForExitAsync();
        });
        await Client.ApproveStepAsync(run, 2);
        await cut;
        fixture.Installation.StartWorker("local-1");
        await Client.WaitForPauseAsync(run);
        $"{(await Client.GetSessionAsync(run))["steps"]![1]!["outcome"]}".ShouldBe("unknown");
        await fixture.QueryAsync("UPDATE accounts SET plan = 'theirs' WHERE id = 1");

        await Client.SendDirectiveAsync(run, "rollback");

        if (isDelivered)
        {
            await Client.ReadEventsUntilAsync(run, e => $"{e["payload"]?["reason"]}" == "rollback_failed");
            await fixture.WaitForSessionsAsync(0);
            (await RunAsync("run", "logs", $"{run}")).ShouldNotContain("theirs");
            (await RunAsync("run", "result", $"{run}", "--rollback")).ShouldMatch($@"- +1 +theirs\n\+ +1 +{Planted}");
            var conflict = $"{(await Client.GetSessionAsync(run))["directives"]![0]!["conflict_id"]}";
            await RunAsync("run", "rollback", $"{run}", "--restore-anyway", conflict, "--reason", "their edit is wrong");
        }

        $"{(await Client.WaitForEndAsync(run))[^1]["payload"]!["reason"]}".ShouldBe("rolled_back");
        (await ReadAsync()).ShouldBe(isDelivered ? Original : Original.Replace(Planted, "theirs"));
    }

    [Fact]
    public async Task Update_EveryCaller_ShowsItsRows()
    {
        var table = new CallerTable(fixture.Installation, Client, "database", _name) { RunbookRollback = "irreversible: true" };
        foreach (var caller in table.Callers)
        {
            await fixture.QueryAsync("UPDATE accounts SET plan = 'basic' WHERE id = 1");
            (await table.RunAsync(caller, Upgrade)).Review.ShouldMatch(@"(?s)- +1 +basic\n *\+ +1 +pro", caller);
        }
    }

    [Fact]
    public async Task Update_PreviewDeclined_RunsOnlyOnce()
    {
        // A sequence is not rolled back, so it counts the executions.
        await fixture.QueryAsync("""
            CREATE SEQUENCE updates OWNED BY accounts.id; GRANT USAGE ON updates TO writer;
            CREATE OR REPLACE FUNCTION count_update() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('updates'); RETURN NEW; END$$;
            CREATE TRIGGER counted BEFORE UPDATE ON accounts FOR EACH ROW EXECUTE FUNCTION count_update()
            """);
        var table = new CallerTable(fixture.Installation, Client, "database", _name) { RunbookRollback = "irreversible: true, preview: none" };

        await table.RunAsync("runbook", Upgrade);

        (await fixture.QueryAsync("SELECT last_value FROM updates")).ShouldBe("1");
    }

    [Theory]
    [InlineData("mcp")]
    [NightlyData("runbook")]
    public async Task Estimate_SqlWouldFail_WarnsWithoutRefusing(string caller)
    {
        var table = new CallerTable(fixture.Installation, Client, "database", _name) { RunbookRollback = "irreversible: true" };

        var outcome = await table.RunAsync(caller, "TRUNCATE seats", () => fixture.QueryAsync("GRANT TRUNCATE ON seats TO writer"));

        outcome.Review.ShouldContain("would fail as writer");
        (await fixture.QueryAsync("SELECT count(*) FROM seats")).ShouldBe("0");
    }

    private static JsonNode FindEvidence(List<JsonNode> events) =>
        events.Single(e => $"{e["event"]}" == "execution.step.rows_changed")["payload"]!["row_change"]!;

    private Task<long> StartAsync(string sql) => PostAsync("/api/v1/commands", new() { ["database"] = _name, ["ticket_id"] = _name, ["command"] = sql });

    private async Task<long> PostAsync(string path, JsonObject request)
    {
        using var response = await Client.SendWithoutRetryAsync(HttpMethod.Post, path, request);
        var body = await response.Content.ReadAsStringAsync();
        return (long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body);
    }

    /// <summary>Returns the request with this number among those that wait for a person.</summary>
    private async Task<string> WaitForApprovalAsync(long run, int count = 1)
    {
        var requests = new HashSet<string>();
        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" == "approval.requested" && (bool?)e["payload"]!["automatic"] != true
            && requests.Add(e.ToJsonString()) && requests.Count == count);
        requests.Count.ShouldBe(count, events[^1].ToJsonString());
        return requests.Last();
    }

    private async Task<List<JsonNode>> ApproveAsync(long run, int step = 2)
    {
        await Client.ApproveStepAsync(run, step);
        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" == "session.completed");
        $"{events[^1]["event"]}".ShouldBe("session.completed", events[^1].ToJsonString());
        return events;
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var printed = await fixture.RunAsync(arguments);
        output.WriteLine(printed);
        return printed;
    }

    private Task<string?> ReadAsync() =>
        fixture.QueryAsync("SELECT string_agg(a::text, ' ' ORDER BY id) || ' ' || (SELECT count(*) FROM seats WHERE account = 2) FROM accounts a");
}
