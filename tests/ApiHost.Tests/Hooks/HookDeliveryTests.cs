using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that an alert starts one session, within the hook's limits. See "Outcomes" in docs/guides/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookDeliveryTests(ApiFixture fixture)
{
    [Fact]
    public async Task Deliver_FiringAlert_StartsSessionWithHookOrigin()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync());

        var response = await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"));

        response.Status.ShouldBe(202, response.Text);
        var alert = response["alerts"][0];
        GetStringProperty(alert, "outcome").ShouldBe("started");
        var session = await tenant.Viewer.GetAsync($"/api/v1/executions/{alert.GetProperty("session_id")}");
        (GetStringProperty(session.Json, "ticket_id"), GetStringProperty(session.Json, "requested_by")).ShouldBe(("INC-a1", "hook:alertmanager"));
        var origin = session["origin"];
        (GetStringProperty(origin, "source"), GetStringProperty(origin, "name"), GetStringProperty(origin, "reason")).ShouldBe(("hook", "alertmanager", "disk of a1"));
        var delivery = (await hook.ListDeliveriesAsync()).Single();
        GetStringProperty(delivery, "body")!.ShouldContain("DiskFull");
        delivery.GetProperty("delivery_id").GetInt64().ShouldBe(response["delivery_id"].GetInt64());
    }

    [Fact]
    public async Task Deliver_RepeatedAlert_DoesNotStartSecondSession()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await CreateGatedRunbookAndApproverAsync(tenant));
        var first = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1")));
        var session = first.GetProperty("session_id").GetInt64();

        var again = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1")));

        (GetStringProperty(again, "outcome"), again.GetProperty("session_id").GetInt64()).ShouldBe(("joined", session));
        (await tenant.Operator.PostAsync($"/api/v1/executions/{session}/cancel", new { reason = "r" })).Status.ShouldBe(200);
        GetStringProperty(GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))), "outcome").ShouldBe("already_ran");
        var later = HookTestSender.BuildAlertmanagerPayload("firing", "a1").Replace("12:00:00Z", "13:00:00Z", StringComparison.Ordinal);
        GetStringProperty(GetSingleAlert(await hook.DeliverWithBearerTokenAsync(later)), "outcome").ShouldBe("started", "it fired again");
    }

    [Fact]
    public async Task Deliver_RetryAfterCrashBeforeRecording_ReusesSession()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await CreateGatedRunbookAndApproverAsync(tenant));
        var session = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))).GetProperty("session_id").GetInt64();
        // Simulate a crash that loses everything written after the session started.
        await fixture.Host.ExecuteSqlAsync($"DELETE FROM hook_runs WHERE session_id = {session}");
        await fixture.Host.ExecuteSqlAsync($"DELETE FROM hook_deliveries WHERE tenant_id = '{tenant.Name}'");

        var again = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1")));

        (GetStringProperty(again, "outcome"), again.GetProperty("session_id").GetInt64()).ShouldBe(("started", session));
        (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(1);
        GetStringProperty(GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))), "outcome").ShouldBe("joined");
    }

    [Theory]
    [InlineData("note", "resolved", "queued")]
    [InlineData("cancel", "cancelled", "cancelled")]
    public async Task Deliver_ResolvedAlert_CancelsQueuedSessionOnlyIfConfigured(string onResolved, string outcome, string state)
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await CreateGatedRunbookAndApproverAsync(tenant), onResolved: onResolved);
        var session = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))).GetProperty("session_id").GetInt64();

        var resolved = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("resolved", "a1")));

        (GetStringProperty(resolved, "outcome"), resolved.GetProperty("session_id").GetInt64()).ShouldBe((outcome, session));
        GetStringProperty((await tenant.Viewer.GetAsync($"/api/v1/executions/{session}")).Json, "state").ShouldBe(state);
    }

    [Fact]
    public async Task Deliver_ResolvedAlert_DoesNotCancelExecutingSession()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), onResolved: "cancel");
        var session = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))).GetProperty("session_id").GetInt64();
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await tenant.Viewer.WaitForStateAsync(session, "executing");

        GetStringProperty(GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("resolved", "a1"))), "outcome").ShouldBe("resolved");

        await worker.SendStepResultAsync(command);
        await tenant.Viewer.WaitForStateAsync(session, "completed");
    }

    [Fact]
    public async Task C03_Approve_ByUserWhoSavedHook_Returns403()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        var hook = await HookTestSender.CreateHookAsync(tenant, await CreateGatedRunbookAndApproverAsync(tenant));
        var session = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"))).GetProperty("session_id").GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(session, "waiting_for_approval");
        var (address, vote) = ($"/api/v1/executions/{session}/approve", new { step_number = 1, approved = true });

        (await tenant.CreateClient("ada", "approver", "sre").PostAsync(address, vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.Approver.PostAsync(address, vote)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Deliver_AlertStorm_LimitsStartsAndReportsHeldBackAlerts()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(
            tenant, await CreateGatedRunbookAndApproverAsync(tenant), startsPerMinute: 5, maxLiveSessions: 3);

        var storm = await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", Enumerable.Range(0, 1000).Select(i => $"a{i}")));

        FormatOutcomeCounts(storm).ShouldBe("started=3 held_back=997");
        storm["alerts"].GetArrayLength().ShouldBe(100);
        GetStringProperty(storm["alerts"][3], "detail").ShouldMention("3 active runs ... limit: 3");
        FormatOutcomeCounts(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "b1"))).ShouldBe("held_back=1");
        FormatOutcomeCounts(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "c1", "c2", "c3"))).ShouldBe("refused=1 held_back=2", "a thousand wait at most");
    }

    [Fact]
    public async Task Deliver_RefusedAlert_ReportsReasonAndCanStartOnRetry()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, "rb-later", ticket: "INC-1");

        var refused = GetSingleAlert(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1")));

        (GetStringProperty(refused, "outcome"), GetStringProperty(refused, "code")).ShouldBe(("refused", "runbook_not_found"));
        await tenant.SaveRunbookAsync("rb-later", "  - name: Gated\n    command: [\"/bin/true\"]\n    critical: true\n");
        await tenant.Approver.GetAsync("/api/v1/executions");
        var response = await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2"));
        FormatOutcomeCounts(response).ShouldBe("started=1 refused=1");
        var (started, busy) = (response["alerts"][0], response["alerts"][1]);
        (GetStringProperty(busy, "code"), busy.GetProperty("session_id").GetInt64()).ShouldBe(("ticket_busy", started.GetProperty("session_id").GetInt64()));
    }

    [Fact]
    public async Task Deliver_AlertContainsSecret_MasksItInDeliveryAndSession()
    {
        const string Token = "ghp_abcdefghijklmnopqrstuvwxyz0123456789";
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), ticket: "INC-1");

        var body = HookTestSender.BuildAlertmanagerPayload("firing", "a1").Replace("disk of a1", "pull failed with " + Token, StringComparison.Ordinal);
        var response = await hook.DeliverWithBearerTokenAsync(body);

        response.Text.ShouldNotContain(Token);
        (await hook.ListDeliveriesAsync()).Single().GetRawText().ShouldNotContain(Token);
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{GetSingleAlert(response).GetProperty("session_id")}")).Text.ShouldNotContain(Token);
    }

    [Fact]
    public async Task Deliver_MissingOrWrongSecret_Returns401WithBoundedAuditing()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync());
        var body = HookTestSender.BuildAlertmanagerPayload("firing", "a1");

        (await hook.DeliverWithHeadersAsync(body)).ShouldBeProblem(401, "unauthorized");
        (await hook.DeliverWithHeadersAsync(body, ("Authorization", "Bearer " + tenant.Admin.Token))).ShouldBeProblem(401, "unauthorized");
        (await hook.DeliverWithHeadersAsync(body, ("Authorization", "Basic !"))).ShouldBeProblem(401, "unauthorized");
        for (var i = 0; i < DeniedRequestAuditor.MaxEntriesPerMinute; i++) await hook.DeliverWithHeadersAsync(body, ("Authorization", "Bearer wrong"));
        (await tenant.Host.CreateClient(null).PostAsync("/hooks/none", new { })).ShouldBeProblem(404, "not_found");

        (await hook.ListDeliveriesAsync()).ShouldBeEmpty();
        (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);
        var audit = await tenant.Auditor.GetAsync("/api/v1/audit?limit=200");
        var rows = audit["items"].EnumerateArray().Where(r => GetStringProperty(r, "actor") == "hook:alertmanager").ToList();
        rows.Count.ShouldBeInRange(1, 2 * DeniedRequestAuditor.MaxEntriesPerMinute);
        GetStringProperty(rows[^1], "outcome").ShouldBe("unauthorized");
        var basic = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes("cavra:" + hook.Secret));
        (await hook.DeliverWithHeadersAsync(body, ("Authorization", "Basic " + basic))).Status.ShouldBe(202);
    }

    [Fact]
    public async Task Deliver_MalformedOrOversizedBody_IsRejected()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync());

        (await hook.DeliverWithBearerTokenAsync("{")).ShouldBeProblem(400, "malformed_body");
        (await hook.DeliverWithBearerTokenAsync("""{"alerts": [], "alerts": []}""")).ShouldBeProblem(400, "malformed_body");
        var other = (await hook.DeliverWithBearerTokenAsync("""{"alerts": 7}""")).ShouldBeProblem(400, "malformed_body");
        other["detail"].GetString()!.ShouldContain("alerts: must be an array");
        (await hook.DeliverWithBearerTokenAsync($$"""{"alerts": [], "x": "{{new string('x', 1 << 20)}}"}""")).ShouldBeProblem(413, "body_too_large");
        (await hook.DeliverWithBearerTokenAsync("""{"alerts": []}""")).Status.ShouldBe(202);
    }

    /// <summary>Creates a runbook that requires approval and makes an approver known to the server.</summary>
    private static async Task<string> CreateGatedRunbookAndApproverAsync(TestTenant tenant)
    {
        await tenant.Approver.GetAsync("/api/v1/executions");
        return await tenant.SaveGatedRunbookAsync();
    }

    private static JsonElement GetSingleAlert(TestApiResponse response)
    {
        response.Status.ShouldBe(202, response.Text);
        return response["alerts"].EnumerateArray().Single();
    }

    private static string FormatOutcomeCounts(TestApiResponse response)
    {
        response.Status.ShouldBe(202, response.Text);
        return string.Join(' ', response["counts"].EnumerateArray().Select(c => $"{c.GetProperty("outcome").GetString()}={c.GetProperty("count")}"));
    }

    private static string? GetStringProperty(JsonElement element, string name) => element.GetProperty(name).GetString();
}
