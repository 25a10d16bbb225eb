using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Tests the limits on what a service account can start, and that it cannot approve steps.</summary>
[Collection(ApiCollection.Name)]
public sealed class ServiceAccountLimitTests(ApiFixture fixture)
{
    [Fact]
    public async Task AccountScope_UnlistedRunbookOrEnvironment_Returns403()
    {
        var tenant = fixture.CreateTenant();
        var (harmless, gated) = (await tenant.SaveHarmlessRunbookAsync(), await tenant.SaveGatedRunbookAsync());
        var account = await tenant.CreateAccountClientAsync("ci", "account", ("runbooks", new[] { "rb-harm*" }), ("environments", new[] { "dev" }));
        var other = await tenant.StartSessionAsync(gated, "INC-2");

        (await account.StartSessionAsync(gated)).ShouldBeProblem(403, "account_scope")["detail"].GetString()!.ShouldContain("is not allowed to run rb-gated");
        (await account.StartSessionAsync(harmless, profile: "staging-standard"))
            .ShouldBeProblem(403, "account_scope")["detail"]
            .GetString()!
            .ShouldContain("staging");
        (await account.StartSessionAsync("rb-unknown")).ShouldBeProblem(403, "account_scope");
        (await account.PostAsync("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" }))
            .ShouldBeProblem(403, "account_scope");
        (await account.PostAsync($"/api/v1/executions/{other}/cancel", new { reason = "r" })).ShouldBeProblem(403, "account_scope");

        var started = await account.StartSessionAsync(harmless);
        started.Status.ShouldBe(201, started.Text);
        started["origin"].GetProperty("source").GetString().ShouldBe("account");
        started["requested_by"].GetString().ShouldBe("account:ci");
    }

    [Fact]
    public async Task C03_Approve_ByStartingAccountOrItsOwner_Returns403()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        var owner = tenant.CreateClient("olga", "approver");
        await using var worker = await tenant.ConnectWorkerAsync();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var account = await tenant.CreateAccountClientAsync("ci");
        var session = (await account.StartSessionAsync(gated))["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(session, "approval.notified");
        var vote = new { step_number = 1, approved = true };

        (await account.PostAsync($"/api/v1/executions/{session}/approve", vote)).ShouldBeProblem(403, "person_required");
        (await owner.PostAsync($"/api/v1/executions/{session}/approve", vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.CreateClient("ada", "approver").GetAsync("/api/v1/approvals"))["items"]
            [0]
            .GetProperty("ineligible_reason")
            .GetString()
            .ShouldBe("self_approval");
        (await tenant.CreateClient("ada", "approver").PostAsync($"/api/v1/executions/{session}/approve", vote))
            .ShouldBeProblem(403, "self_approval")["detail"].GetString()!.ShouldContain("created a token");
        (await tenant.GetAuditEntriesAsync("session.approve")).ShouldContain(r => r.Actor == "account:ci" && r.Outcome == "person_required");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{session}/approve", vote)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task StartSession_ConcurrentRequests_StayWithinDailyBudget()
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        var change = await tenant.SaveRunbookAsync("rb-flag", "  - {name: Flag, command: [touch, flag]}\n");
        var agent = await tenant.CreateAccountClientAsync("triage", "agent", ("starts_per_day", 3));
        (await agent.StartSessionAsync(change, profile: "no-such-profile")).Status.ShouldBe(400);

        var responses = await Task.WhenAll(Enumerable.Range(1, 8).Select(n => agent.StartSessionAsync(change, $"INC-{n}")));

        responses.Count(a => a.Status == 201).ShouldBe(3, string.Join('\n', responses.Select(a => a.Text)));
        foreach (var refused in responses.Where(a => a.Status != 201))
            refused
                .ShouldBeProblem(403, "account_budget_used")["free_at"]
                .GetDateTimeOffset()
                .ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddHours(23));
        (await agent.GetAsync("/api/v1/me"))["account"].GetProperty("starts_in_last_day").GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task StartSession_BusyTicket_DoesNotConsumeBudget()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        await tenant.StartSessionAsync(gated, "INC-1");
        var agent = await tenant.CreateAccountClientAsync("triage", "agent", ("starts_per_day", 1));

        (await agent.StartSessionAsync(gated, "INC-1")).ShouldBeProblem(409, "ticket_busy");

        (await agent.StartSessionAsync(gated, "INC-2")).Status.ShouldBe(201);
    }

    [Fact]
    public async Task StartSession_IdempotentRetryWithBudgetExhausted_ReturnsSameSession()
    {
        var tenant = fixture.CreateTenant();
        var harmless = await tenant.SaveHarmlessRunbookAsync();
        var agent = await tenant.CreateAccountClientAsync("triage", "agent", ("starts_per_day", 1));
        Task<TestApiResponse> StartWithSameKeyAsync() => agent.PostAsync(
            "/api/v1/executions", new { ticket_id = "INC-1", runbook_id = harmless, environment_profile = "dev-flex" }, ("Idempotency-Key", "once"));

        var first = await StartWithSameKeyAsync();
        var second = await StartWithSameKeyAsync();

        (first.Status, second.Status).ShouldBe((201, 201), second.Text);
        second["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
    }

    [Fact]
    public async Task CreateHandoff_ByServiceAccount_Returns403() =>
        (await (await fixture.CreateTenant().CreateAccountClientAsync("ci")).PostAsync("/api/v1/handoffs", new { worker_mode = "dry_run", worker_targets = new[] { "x" } }))
            .ShouldBeProblem(403, "person_required");
}
