using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests that secrets that users type into commands and reasons are never stored.</summary>
[Collection(ApiCollection.Name)]
public sealed class TypedSecretRouteTests(ApiFixture fixture)
{
    [Fact]
    public async Task CommandWithASecret_IsRefused_WithoutRepeatingIt()
    {
        const string Secret = "Typed-7-secret";
        const string Command = $"PGPASSWORD={Secret} ls";
        var tenant = fixture.NewTenant();
        var paused = await tenant.Start(await tenant.HarmlessRunbook(), "INC-2");
        await tenant.Operator.Post($"/api/v1/executions/{paused}/pause", new { reason = "look" });
        var investigation = await OpenAsync(tenant, "slow");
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
                var answer = (await tenant.Operator.Post(path, body)).ShouldBeProblem(422, "secret_in_command");
                answer["detail"].GetString()!.ShouldStartWith($"{field} contains a secret at line 1, column 12");
                answer.Text.ShouldContain("credential");
                answer.Text.ShouldNotContain(Secret);
            }
        }

        (await tenant.Operator.Post($"{investigation}/commands", new { command = "PGPASSWORD=\"$X\" ls" })).Status.ShouldBe(201);
        (await FindTablesAsync(Secret)).ShouldBeEmpty();
    }

    [Fact]
    public async Task SecretInAnyReason_IsMaskedBeforeItIsStored()
    {
        const string Secret = "Reason-7-secret";
        const string Reason = $"tried password={Secret} first";
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        await tenant.Approver.Get("/api/v1/executions");
        var started = await tenant.Operator.Post(
            "/api/v1/executions",
            new { ticket_id = "INC-2", runbook_id = gated, environment_profile = "dev-flex", reason = Reason, expected_outcome = Reason });
        var run = started["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(run, "approval.notified");
        var investigation = await OpenAsync(tenant, Reason);

        ApiAnswer[] answers =
        [
            await tenant.Approver.Post($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = false, notes = Reason }),
            await DirectAsync(),
            await tenant.Operator.Post($"{investigation}/commands", new { command = "touch /srv/a", reason = Reason, no_rollback = Reason }),
            await tenant.Admin.Post("/api/v1/break-glass", new { ticket_id = "INC-2", reason = Reason, hours = 1 }),
            await tenant.Operator.Put(
                "/api/v1/schedules/s", new { runbook_id = gated, environment_profile = "dev-flex", every = "1d", reason = Reason }),
            await tenant.Operator.Post("/api/v1/schedules/s/pause", new { reason = Reason }),
            await tenant.Admin.Post($"/api/v1/workers/{worker.Id}/drain", new { reason = Reason }),
        ];

        answers.ShouldAllBe(answer => answer.Status < 300);
        started["origin"].GetProperty("reason").GetString().ShouldBe("tried password=*** first");
        (await FindTablesAsync(Secret)).ShouldBeEmpty();
        (await FindTablesAsync("password=*** first")).ShouldNotBeEmpty();

        async Task<ApiAnswer> DirectAsync()
        {
            await tenant.Viewer.Until(run, "paused");
            return await tenant.Operator.Post($"/api/v1/executions/{run}/directive", new { directive = "cancel", reason = Reason });
        }
    }

    [Fact]
    public async Task ProposedRunbookWithASecret_IsRefused()
    {
        const string Source = "runbook_id: rb-x\ntitle: X\nsteps:\n  - {name: S, command: [mysql, -phunter2]}\n";

        var answer = await fixture.NewTenant().Operator.Post("/api/v1/runbook-proposals", new { runbook_id = "rb-x", source = Source, reason = "r" });

        answer.ShouldName("source").Text.ShouldNotContain("hunter2");
    }

    private static async Task<string> OpenAsync(Tenant tenant, string reason)
    {
        await tenant.Approver.Get("/api/v1/executions");
        var opened = await tenant.Operator.Post("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "dev-flex", reason });
        return $"/api/v1/investigations/{opened["investigation_id"].GetInt64()}";
    }

    /// <summary>Returns the comma-separated names of the tables that contain the text.</summary>
    private Task<string> FindTablesAsync(string text) => fixture.Host.Read($"""
        SELECT coalesce(string_agg(tablename, ','), '') FROM pg_tables
        WHERE schemaname = current_schema()
            AND strpos(query_to_xml(format('SELECT t::text FROM %I t', tablename), false, false, '')::text, '{text}') > 0
        """);
}
