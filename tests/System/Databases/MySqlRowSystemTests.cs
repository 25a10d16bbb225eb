using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Callers;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests previews and undos of MariaDB rows in prod, with the privileges that <c>cavra db grants</c> prints.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class MySqlRowSystemTests(DatabaseInstallationFixture fixture, ITestOutputHelper output) : IAsyncLifetime
{
    private const string Requeue = "UPDATE orders SET status = 'new' WHERE id = 1";

    private readonly string _name = $"fix{Guid.NewGuid():N}"[..12];
    private MariaDbServer _server = null!;
    private UnixSocketTcpProxy? _proxy;

    private CallerTable Table => new(fixture.Installation, fixture.Client, "database", _name) { RunbookRollback = "preview: auto, rollback: auto" };

    public async ValueTask InitializeAsync()
    {
        _server = await fixture.GetMariaDbAsync();
        _proxy = new(_server.SocketPath);
        await _server.ExecuteScalarAsync($"""
            CREATE DATABASE {_name}; USE {_name};
            CREATE TABLE orders (id int PRIMARY KEY, status text); INSERT INTO orders VALUES (1, 'stuck'), (2, 'paid');
            CREATE TABLE counters (id int PRIMARY KEY, n int) ENGINE = MyISAM; INSERT INTO counters VALUES (1, 0)
            """);
        await fixture.AddDatabaseAsync(_name, $"mariadb://127.0.0.1:{_proxy.Port}/{_name}", "prod", "--allow-previews");
        var grants = (await fixture.RunAsync("db", "grants", _name)).Replace("<password>", "'correct-horse'", StringComparison.Ordinal);
        await _server.ExecuteScalarAsync(grants.Replace("CREATE USER ", "CREATE OR REPLACE USER ", StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync()
    {
        _proxy?.Dispose();
        return default;
    }

    [Fact]
    public async Task Update_EveryCaller_ShowsTheRows_AndIsUndone()
    {
        foreach (var caller in Table.MainCallers)
        {
            var (review, _, run) = await Table.RunAsync(caller, Requeue);

            review.ShouldMatch(@"(?s)can be undone.*- +1 +stuck\n *\+ +1 +new", caller);
            (await ReadAsync()).ShouldBe("new,paid", caller);
            await UndoAsync((long)run["session_id"]!);
            (await ReadAsync()).ShouldBe("stuck,paid", caller);
        }
    }

    [Fact]
    public async Task Script_WithUseVariablesQueriesAndEscapedQuotes_ShowsTheRows_AndIsUndone()
    {
        var sql = $@"USE {_name}; SET @id = 1; UPDATE orders SET status = 'O\'Hara;' WHERE id = @id; SELECT COUNT(*) AS total FROM orders";

        var (review, _, run) = await Table.RunAsync("terminal", sql);

        review.ShouldMatch(@"(?s)can be undone.*- +1 +stuck\n *\+ +1 +O'Hara;.*total");
        (await ReadAsync()).ShouldBe("O'Hara;,paid");
        await UndoAsync((long)run["session_id"]!);
        (await ReadAsync()).ShouldBe("stuck,paid");
    }

    [Theory]
    [InlineData(@"UPDATE orders SET status = 'O\'Hara'")]
    [InlineData(@"ALTER TABLE orders COMMENT 'O\'Hara'")]
    public async Task EscapedQuote_OnAServerWithoutEscapes_IsRefusedBeforeItsApproval(string sql)
    {
        await _server.ExecuteScalarAsync("SET GLOBAL sql_mode = CONCAT(@@sql_mode, ',NO_BACKSLASH_ESCAPES')");
        try
        {
            (await fixture.RunFailingAsync("sql", _name, sql, "--ticket", _name)).ShouldContain("NO_BACKSLASH_ESCAPES");
        }
        finally
        {
            await _server.ExecuteScalarAsync("SET GLOBAL sql_mode = DEFAULT");
        }
    }

    [Fact]
    public async Task Script_WithAnExecutableComment_IsRefusedInTheTermsOfMySql()
    {
        const string Sql = @"/*!40101 SET NAMES utf8mb4 */; UPDATE orders SET status = 'a:\""o\'b\"";}\n'";

        var printed = await fixture.RunFailingAsync("sql", _name, Sql, "--ticket", _name);

        printed.ShouldContain("/*! comments");
        printed.ShouldNotContain("PostgreSQL");
    }

    [Theory]
    [InlineData("SHOW VARIABLES LIKE 'innodb_lock_wait_timeout'", "50")]
    [InlineData("SELECT @@wait_timeout", "28800")]
    [InlineData("SET lock_wait_timeout = 17; SELECT @@lock_wait_timeout", "17")]
    [InlineData("SELECT @@wait_timeout FROM orders", "own session")]
    public async Task Timeout_IsTheServersOrIsCalledCavrasOwn(string sql, string expected)
    {
        await fixture.RunAsync("db", "edit", _name, "--auto-approve-reads");

        var (_, printed) = await fixture.TryRunAsync("sql", _name, sql, "--ticket", _name);

        printed.ShouldMatch($@"\b{expected}\b");
    }

    [Theory]
    [InlineData("SET foreign_key_checks = 0; UPDATE counters SET n = n + 1", "statement 1 ... foreign_key_checks")]
    [NightlyData("SET @step = 1; UPDATE counters SET n = n + @step", "InnoDB ... statement 2")]
    [InlineData("UPDATE counters SET n = n + 1", "InnoDB")]
    [InlineData("UPDATE counters SET n = n + 1 + SLEEP(0)", "known functions")]
    public async Task Change_WithoutAnUndo_SaysWhy_AndRunsOnceAfterItsApproval(string sql, string reason)
    {
        var (review, _, run) = await Table.RunAsync("terminal", sql, async () => (await ReadAsync("SELECT n FROM counters")).ShouldBe("0"));

        review.ShouldMention($"has no automatic undo ... {reason}");
        run["undoable_until"].ShouldBeNull();
        (await ReadAsync("SELECT n FROM counters")).ShouldBe("1");
    }

    [Theory]
    [InlineData("terminal")]
    [NightlyData("runbook")]
    public async Task Delete_CascadeThatTheUserCannotSee_ChangesTheLabel_AndTheSavedRowsAreRestored(string caller)
    {
        await AddInvoicesAsync();

        var (review, request, run) = await Table.RunAsync(caller, "DELETE FROM orders WHERE id = 1");

        $"{request["recap"]!["effect_label"]}".ShouldBe("effect unknown");
        review.ShouldMention($"foreign key to {_name}.orders ... cannot see ... db grants {_name} --for cascades");
        await UndoAsync((long)run["session_id"]!);
        (await ReadAsync()).ShouldBe("stuck,paid");
    }

    [Fact]
    public async Task Delete_UnseenCascadeThatNoPreviewAnnounced_DoesNotRun()
    {
        await AddInvoicesAsync();
        var step = "{sql: 'DELETE FROM orders', preview: none, rollback: auto}";
        await fixture.Client.PutRunbookAsync($"rb-{_name}", $"database: {_name}\nsteps: [{step}]\n");

        await ApproveAsync(await fixture.Client.StartSessionAsync(_name, $"rb-{_name}", "prod-standard"), "paused");

        (await ReadAsync()).ShouldBe("stuck,paid");
    }

    [Fact]
    public async Task Insert_ThatWasNotTried_SaysSo_InsteadOfStatingItsRows()
    {
        await _server.ExecuteScalarAsync($"""
            CREATE TABLE {_name}.plans (id int AUTO_INCREMENT PRIMARY KEY, name varchar(9) UNIQUE, price decimal(4, 2));
            INSERT INTO {_name}.plans VALUES (1, 'basic', 5)
            """);

        var (review, request, _) = await Table.RunAsync("terminal", "INSERT IGNORE INTO plans (name, price) VALUES ('basic', 7), ('pro', 9.999)");

        review.ShouldMention("plans: up to 2 rows");
        review.ShouldMention("not tried ... round ... skip");
        review.ShouldNotContain("2 inserted");
        $"{request["recap"]!["effect_label"]}".ShouldBe("can be undone");
        (await ReadAsync("SELECT group_concat(price ORDER BY id) FROM plans")).ShouldBe("5.00,10.00");
    }

    [Fact]
    public async Task Change_WithoutAnUndo_ThatWouldFail_IsRefusedBeforeItsApproval() =>
        (await fixture.RunFailingAsync("sql", _name, "UPDATE counters SET nope = 1", "--ticket", _name)).ShouldContain("Unknown column");

    [Fact]
    public async Task Queue_LaterCommandFails_RollsNothingBack_ButCanBeUndone()
    {
        var later = new JsonObject { ["database"] = _name, ["command"] = "UPDATE orders SET id = 1 + SLEEP(0) WHERE id = 2" };
        var run = await PostAsync(
            "/api/v1/commands", new() { ["database"] = _name, ["ticket_id"] = _name, ["command"] = Requeue, ["then"] = new JsonArray(later) });

        await ApproveAsync(run, "failed");

        (await ReadAsync()).ShouldBe("new,paid");
        await UndoAsync(run);
        (await ReadAsync()).ShouldBe("stuck,paid");
    }

    /// <summary>MariaDB hides the foreign keys of a table that the user can only read.</summary>
    private Task<string?> AddInvoicesAsync()
    {
        var columns = $"(id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES {_name}.orders (id) ON DELETE CASCADE)";
        return _server.ExecuteScalarAsync($"""
            CREATE TABLE {_name}.notes {columns}; CREATE DATABASE {_name}_billing; CREATE TABLE {_name}_billing.invoices {columns};
            INSERT INTO {_name}_billing.invoices VALUES (1); GRANT SELECT ON {_name}_billing.* TO writer
            """);
    }

    private async Task UndoAsync(long run) => await ApproveAsync(await PostAsync($"/api/v1/executions/{run}/undo", []), "completed");

    private async Task ApproveAsync(long run, string state)
    {
        var step = (int)(await WaitForAsync("waiting_for_approval"))["current_step"]!;
        await fixture.Client.ApproveStepAsync(run, step);
        // A deletion and its undo need two approvers.
        if ($"{(await fixture.Client.WaitUntilSettledAsync(run))["state"]}" == "waiting_for_approval")
            await fixture.Client.ApproveStepAsync(run, step, voter: "approver2");
        await WaitForAsync(state);

        async Task<JsonNode> WaitForAsync(string expected)
        {
            var session = await fixture.Client.WaitUntilSettledAsync(run);
            output.WriteLine(await fixture.RunAsync("run", "show", $"{run}"));
            $"{session["state"]}".ShouldBe(expected);
            return session;
        }
    }

    private async Task<long> PostAsync(string path, JsonObject request)
    {
        using var response = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Post, path, request);
        var body = await response.Content.ReadAsStringAsync();
        return (long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body);
    }

    private Task<string?> ReadAsync(string query = "SELECT group_concat(status ORDER BY id) FROM orders") =>
        _server.ExecuteScalarAsync(query.Replace("FROM ", $"FROM {_name}.", StringComparison.Ordinal));
}
