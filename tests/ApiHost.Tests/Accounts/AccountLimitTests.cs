using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Tests the limits on what a service account can start, and that it cannot approve steps.</summary>
[Collection(ApiCollection.Name)]
public sealed class AccountLimitTests(ApiFixture fixture)
{
    [Fact]
    public async Task RunbookOrEnvironmentOutsideItsLists_IsRefusedOnStartPreviewAndCommands()
    {
        var tenant = fixture.NewTenant();
        var (harmless, gated) = (await tenant.HarmlessRunbook(), await tenant.GatedRunbook());
        var account = await tenant.Account("ci", "account", ("runbooks", new[] { "rb-harm*" }), ("environments", new[] { "dev" }));
        var other = await tenant.Start(gated, "INC-2");

        (await account.Start(gated)).ShouldBeProblem(403, "account_scope")["detail"].GetString()!.ShouldContain("is not allowed to run rb-gated");
        (await account.Start(harmless, profile: "staging-standard"))
            .ShouldBeProblem(403, "account_scope")["detail"]
            .GetString()!
            .ShouldContain("staging");
        (await account.Start("rb-unknown")).ShouldBeProblem(403, "account_scope");
        (await account.Post("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = gated, environment_profile = "dev-flex" }))
            .ShouldBeProblem(403, "account_scope");
        (await account.Post($"/api/v1/executions/{other}/cancel", new { reason = "r" })).ShouldBeProblem(403, "account_scope");

        var started = await account.Start(harmless);
        started.Status.ShouldBe(201, started.Text);
        started["origin"].GetProperty("source").GetString().ShouldBe("account");
        started["requested_by"].GetString().ShouldBe("account:ci");
    }

    [Fact]
    public async Task C03_OwnerAndAccount_CannotApproveWhatTheAccountStarted()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        var owner = tenant.As("olga", "approver");
        await using var worker = await tenant.Worker();
        await tenant.Approver.Get("/api/v1/executions");
        var account = await tenant.Account("ci");
        var session = (await account.Start(gated))["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(session, "approval.notified");
        var vote = new { step_number = 1, approved = true };

        (await account.Post($"/api/v1/executions/{session}/approve", vote)).ShouldBeProblem(403, "person_required");
        (await owner.Post($"/api/v1/executions/{session}/approve", vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.As("ada", "approver").Get("/api/v1/approvals"))["items"]
            [0]
            .GetProperty("ineligible_reason")
            .GetString()
            .ShouldBe("self_approval");
        (await tenant.As("ada", "approver").Post($"/api/v1/executions/{session}/approve", vote))
            .ShouldBeProblem(403, "self_approval")["detail"].GetString()!.ShouldContain("created a token");
        (await tenant.Audited("session.approve")).ShouldContain(r => r.Actor == "account:ci" && r.Outcome == "person_required");
        (await tenant.Approver.Post($"/api/v1/executions/{session}/approve", vote)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task StartsAtOnce_StayWithinTheBudget_AndRefusedOnesAreGivenBack()
    {
        var tenant = fixture.NewTenant();
        var harmless = await tenant.HarmlessRunbook();
        var agent = await tenant.Account("triage", "agent", ("starts_per_day", 3));
        (await agent.Start(harmless, profile: "no-such-profile")).Status.ShouldBe(400);

        var answers = await Task.WhenAll(Enumerable.Range(1, 8).Select(n => agent.Start(harmless, $"INC-{n}")));

        answers.Count(a => a.Status == 201).ShouldBe(3, string.Join('\n', answers.Select(a => a.Text)));
        foreach (var refused in answers.Where(a => a.Status != 201))
            refused
                .ShouldBeProblem(403, "account_budget_used")["free_at"]
                .GetDateTimeOffset()
                .ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddHours(23));
        (await agent.Get("/api/v1/me"))["account"].GetProperty("starts_in_last_day").GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task TicketThatIsBusy_CostsNoStart()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await tenant.Start(gated, "INC-1");
        var agent = await tenant.Account("triage", "agent", ("starts_per_day", 1));

        (await agent.Start(gated, "INC-1")).ShouldBeProblem(409, "ticket_busy");

        (await agent.Start(gated, "INC-2")).Status.ShouldBe(201);
    }

    [Fact]
    public async Task RepeatedStart_UnderOneKey_IsAnsweredWithTheBudgetUsedUp()
    {
        var tenant = fixture.NewTenant();
        var harmless = await tenant.HarmlessRunbook();
        var agent = await tenant.Account("triage", "agent", ("starts_per_day", 1));
        Task<ApiAnswer> Start() => agent.Post(
            "/api/v1/executions", new { ticket_id = "INC-1", runbook_id = harmless, environment_profile = "dev-flex" }, ("Idempotency-Key", "once"));

        var first = await Start();
        var second = await Start();

        (first.Status, second.Status).ShouldBe((201, 201), second.Text);
        second["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
    }

    [Fact]
    public async Task Handoff_WhichStartsRunsByItself_NeedsAPerson() =>
        (await (await fixture.NewTenant().Account("ci")).Post("/api/v1/handoffs", new { worker_mode = "dry_run", worker_targets = new[] { "x" } }))
            .ShouldBeProblem(403, "person_required");
}
