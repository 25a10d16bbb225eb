using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests that secrets that users type into commands and reasons are never stored.</summary>
[Collection(ApiCollection.Name)]
public sealed class SecretsInUserInputTests(ApiFixture fixture)
{
    [Fact]
    public async Task RunCommand_ContainsSecret_Returns422WithoutEchoingIt()
    {
        const string Secret = "Typed-7-secret";
        const string Command = $"PGPASSWORD={Secret} ls";
        var tenant = fixture.CreateTenant();
        var paused = await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync(), "INC-2");
        await tenant.Operator.PostAsync($"/api/v1/executions/{paused}/pause", new { reason = "look" });
        var investigation = await OpenInvestigationAsync(tenant, "slow");
        (string Field, object Body)[] requests =
        [
            ("command", new { command = Command }),
            ("rollback", new { command = "touch /srv/a", rollback = Command }),
            ("then[0].command", new { command = "ls", then = new[] { new { command = Command } } }),
        ];

        foreach (var path in new[] { $"{investigation}/commands", $"{investigation}/commands/preview", $"/api/v1/executions/{paused}/commands" })
        {
            foreach (var (field, body) in requests)
            {
                var response = (await tenant.Operator.PostAsync(path, body)).ShouldBeProblem(422, "secret_in_command");
                response["detail"].GetString()!.ShouldStartWith($"{field} contains a secret at line 1, column 12");
                response.Text.ShouldContain("credential");
                response.Text.ShouldNotContain(Secret);
            }
        }

        (await tenant.Operator.PostAsync($"{investigation}/commands", new { command = "PGPASSWORD=\"$X\" ls" })).Status.ShouldBe(201);
        (await FindTablesContainingAsync(Secret)).ShouldBeEmpty();
    }

    [Fact]
    public async Task RunCommand_WritesMaskedOutputBack_IsRejectedUnlessMarked()
    {
        const string Write = "tee app.conf <<'END'\nworkers=8\ndb_password=***\nEND";
        var tenant = fixture.CreateTenant();
        var path = await OpenInvestigationAsync(tenant, "slow") + "/commands";
        (string Field, object Body)[] requests =
        [
            ("command", new { command = Write }),
            ("rollback", new { command = "touch a", rollback = Write }),
            ("then[0].command", new { command = "ls", then = new[] { new { command = Write } } }),
        ];

        foreach (var (field, body) in requests)
        {
            var response = (await tenant.Operator.PostAsync(path, body)).ShouldBeProblem(400, "validation_failed");
            response["errors"].GetProperty(field)[0].GetString().ShouldMention("line 3 ... ***");
        }

        foreach (var command in new[] { "grep -F 'db_password=***' app.conf", Write + "\n# cavra:allow-mask" })
            (await tenant.Operator.PostAsync(path, new { command })).Status.ShouldBe(201);
    }

    [Fact]
    public async Task ReasonFields_ContainSecret_AreMaskedBeforeStoring()
    {
        const string Secret = "Reason-7-secret";
        const string Reason = $"tried password={Secret} first";
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var started = await tenant.Operator.PostAsync(
            "/api/v1/executions",
            new { ticket_id = "INC-2", runbook_id = gated, environment_profile = "dev-flex", reason = Reason, expected_outcome = Reason });
        var sessionId = started["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(sessionId, "approval.notified");
        var investigation = await OpenInvestigationAsync(tenant, Reason);

        TestApiResponse[] responses =
        [
            await tenant.Approver.PostAsync($"/api/v1/executions/{sessionId}/approve", new { step_number = 1, approved = false, notes = Reason }),
            await CancelWhenPausedAsync(),
            await tenant.Operator.PostAsync($"{investigation}/commands", new { command = "touch /srv/a", reason = Reason, no_rollback = Reason }),
            await tenant.Admin.PostAsync("/api/v1/break-glass", new { ticket_id = "INC-2", reason = Reason, hours = 1 }),
            await tenant.Operator.PutAsync(
                "/api/v1/schedules/s", new { runbook_id = gated, environment_profile = "dev-flex", every = "1d", reason = Reason }),
            await tenant.Operator.PostAsync("/api/v1/schedules/s/pause", new { reason = Reason }),
            await tenant.Admin.PostAsync($"/api/v1/workers/{worker.Id}/drain", new { reason = Reason }),
        ];

        responses.ShouldAllBe(response => response.Status < 300);
        started["origin"].GetProperty("reason").GetString().ShouldBe("tried password=*** first");
        (await FindTablesContainingAsync(Secret)).ShouldBeEmpty();
        (await FindTablesContainingAsync("password=*** first")).ShouldNotBeEmpty();

        async Task<TestApiResponse> CancelWhenPausedAsync()
        {
            await tenant.Viewer.WaitForStateAsync(sessionId, "paused");
            return await tenant.Operator.PostAsync($"/api/v1/executions/{sessionId}/directive", new { directive = "cancel", reason = Reason });
        }
    }

    [Fact]
    public async Task ProposeRunbook_ContainsSecret_Returns400WithoutEchoingIt()
    {
        const string Source = "runbook_id: rb-x\ntitle: X\nsteps:\n  - {name: S, command: [mysql, -phunter2]}\n";

        var response = await fixture.CreateTenant().Operator.PostAsync("/api/v1/runbook-proposals", new { runbook_id = "rb-x", source = Source, reason = "r" });

        response.ShouldHaveFieldError("source").Text.ShouldNotContain("hunter2");
    }

    private static async Task<string> OpenInvestigationAsync(TestTenant tenant, string reason)
    {
        await tenant.Approver.GetAsync("/api/v1/executions");
        var opened = await tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "dev-flex", reason });
        return $"/api/v1/investigations/{opened["investigation_id"].GetInt64()}";
    }

    /// <summary>Returns the comma-separated names of the tables that contain the text.</summary>
    private Task<string> FindTablesContainingAsync(string text) => fixture.Host.QueryScalarAsync($"""
        SELECT coalesce(string_agg(tablename, ','), '') FROM pg_tables
        WHERE schemaname = current_schema()
            AND strpos(query_to_xml(format('SELECT t::text FROM %I t', tablename), false, false, '')::text, '{text}') > 0
        """);
}
