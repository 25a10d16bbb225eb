using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that an alert starts one session, within the hook's limits. See "Outcomes" in docs/reference/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class DeliveryTests(ApiFixture fixture)
{
    [Fact]
    public async Task Alert_StartsARun_ThatSaysWhatAskedForIt()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook());

        var answer = await hook.Deliver(HookSource.Alerts("firing", "a1"));

        answer.Status.ShouldBe(202, answer.Text);
        var alert = answer["alerts"][0];
        Text(alert, "outcome").ShouldBe("started");
        var run = await tenant.Viewer.Get($"/api/v1/executions/{alert.GetProperty("session_id")}");
        (Text(run.Json, "ticket_id"), Text(run.Json, "requested_by")).ShouldBe(("INC-a1", "hook:alertmanager"));
        var origin = run["origin"];
        (Text(origin, "source"), Text(origin, "name"), Text(origin, "reason")).ShouldBe(("hook", "alertmanager", "disk of a1"));
        var delivery = (await hook.Deliveries()).Single();
        Text(delivery, "body")!.ShouldContain("DiskFull");
        delivery.GetProperty("delivery_id").GetInt64().ShouldBe(answer["delivery_id"].GetInt64());
    }

    [Fact]
    public async Task SameAlert_JoinsItsLiveRun_AndStartsNoSecondOneAfterItsEnd()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await Gated(tenant));
        var first = Only(await hook.Deliver(HookSource.Alerts("firing", "a1")));
        var session = first.GetProperty("session_id").GetInt64();

        var again = Only(await hook.Deliver(HookSource.Alerts("firing", "a1")));

        (Text(again, "outcome"), again.GetProperty("session_id").GetInt64()).ShouldBe(("joined", session));
        (await tenant.Operator.Post($"/api/v1/executions/{session}/cancel", new { reason = "r" })).Status.ShouldBe(200);
        Text(Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))), "outcome").ShouldBe("already_ran");
        var later = HookSource.Alerts("firing", "a1").Replace("12:00:00Z", "13:00:00Z", StringComparison.Ordinal);
        Text(Only(await hook.Deliver(later)), "outcome").ShouldBe("started", "it fired again");
    }

    [Fact]
    public async Task HostThatDiesBeforeItsRecord_StartsNoSecondRun_WhenTheSourceDeliversAgain()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await Gated(tenant));
        var session = Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))).GetProperty("session_id").GetInt64();
        // Simulate a crash that loses everything written after the session started.
        await fixture.Host.Execute($"DELETE FROM hook_runs WHERE session_id = {session}");
        await fixture.Host.Execute($"DELETE FROM hook_deliveries WHERE tenant_id = '{tenant.Name}'");

        var again = Only(await hook.Deliver(HookSource.Alerts("firing", "a1")));

        (Text(again, "outcome"), again.GetProperty("session_id").GetInt64()).ShouldBe(("started", session));
        (await tenant.Viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(1);
        Text(Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))), "outcome").ShouldBe("joined");
    }

    [Theory]
    [InlineData("note", "resolved", "queued")]
    [InlineData("cancel", "cancelled", "cancelled")]
    public async Task ResolvedAlert_CancelsAWaitingRun_OnlyIfTheRuleSaysSo(string onResolved, string outcome, string state)
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await Gated(tenant), onResolved: onResolved);
        var session = Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))).GetProperty("session_id").GetInt64();

        var resolved = Only(await hook.Deliver(HookSource.Alerts("resolved", "a1")));

        (Text(resolved, "outcome"), resolved.GetProperty("session_id").GetInt64()).ShouldBe((outcome, session));
        Text((await tenant.Viewer.Get($"/api/v1/executions/{session}")).Json, "state").ShouldBe(state);
    }

    [Fact]
    public async Task ResolvedAlert_LeavesARunThatExecutes()
    {
        var tenant = fixture.NewTenant();
        await using var worker = await tenant.Worker();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), onResolved: "cancel");
        var session = Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))).GetProperty("session_id").GetInt64();
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await tenant.Viewer.Until(session, "executing");

        Text(Only(await hook.Deliver(HookSource.Alerts("resolved", "a1"))), "outcome").ShouldBe("resolved");

        await worker.Finish(command);
        await tenant.Viewer.Until(session, "completed");
    }

    [Fact]
    public async Task C03_WhoSavedTheHook_CannotApproveItsRuns()
    {
        var tenant = fixture.NewTenant();
        await using var worker = await tenant.Worker();
        var hook = await HookSource.Add(tenant, await Gated(tenant));
        var session = Only(await hook.Deliver(HookSource.Alerts("firing", "a1"))).GetProperty("session_id").GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.Until(session, "waiting_for_approval");
        var (address, vote) = ($"/api/v1/executions/{session}/approve", new { step_number = 1, approved = true });

        (await tenant.As("ada", "approver", "sre").Post(address, vote)).ShouldBeProblem(403, "self_approval");
        (await tenant.Approver.Post(address, vote)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task StormOfAlerts_StartsABoundedNumber_AndSaysWhatItHeldBack()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await Gated(tenant), starts: 5, live: 3);

        var storm = await hook.Deliver(HookSource.Alerts("firing", Enumerable.Range(0, 1000).Select(i => $"a{i}")));

        Counts(storm).ShouldBe("started=3 held_back=997");
        storm["alerts"].GetArrayLength().ShouldBe(100);
        Text(storm["alerts"][3], "detail").ShouldBe("the webhook has 3 active runs (limit: 3)");
        Counts(await hook.Deliver(HookSource.Alerts("firing", "b1"))).ShouldBe("held_back=1");
        Counts(await hook.Deliver(HookSource.Alerts("firing", "c1", "c2", "c3"))).ShouldBe("refused=1 held_back=2", "a thousand wait at most");
    }

    [Fact]
    public async Task AlertThatCannotRun_SaysWhy_AndMayStartLater()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, "rb-later", ticket: "INC-1");

        var refused = Only(await hook.Deliver(HookSource.Alerts("firing", "a1")));

        (Text(refused, "outcome"), Text(refused, "code")).ShouldBe(("refused", "runbook_not_found"));
        await tenant.Runbook("rb-later", "  - name: Gated\n    command: [\"/bin/true\"]\n    critical: true\n");
        await tenant.Approver.Get("/api/v1/executions");
        var answer = await hook.Deliver(HookSource.Alerts("firing", "a1", "a2"));
        Counts(answer).ShouldBe("started=1 refused=1");
        var (started, busy) = (answer["alerts"][0], answer["alerts"][1]);
        (Text(busy, "code"), busy.GetProperty("session_id").GetInt64()).ShouldBe(("ticket_busy", started.GetProperty("session_id").GetInt64()));
    }

    [Fact]
    public async Task SecretInAnAlert_IsMaskedInRecordAndReason()
    {
        const string Token = "ghp_abcdefghijklmnopqrstuvwxyz0123456789";
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), ticket: "INC-1");

        var body = HookSource.Alerts("firing", "a1").Replace("disk of a1", "pull failed with " + Token, StringComparison.Ordinal);
        var answer = await hook.Deliver(body);

        answer.Text.ShouldNotContain(Token);
        (await hook.Deliveries()).Single().GetRawText().ShouldNotContain(Token);
        (await tenant.Viewer.Get($"/api/v1/executions/{Only(answer).GetProperty("session_id")}")).Text.ShouldNotContain(Token);
    }

    [Fact]
    public async Task DeliveryWithoutTheSecret_StartsNothing_AndLeavesFewRows()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook());
        var body = HookSource.Alerts("firing", "a1");

        (await hook.Send(body)).ShouldBeProblem(401, "unauthorized");
        (await hook.Send(body, ("Authorization", "Bearer " + tenant.Admin.Token))).ShouldBeProblem(401, "unauthorized");
        (await hook.Send(body, ("Authorization", "Basic !"))).ShouldBeProblem(401, "unauthorized");
        for (var i = 0; i < DeniedRequestAuditor.MaxEntriesPerMinute; i++) await hook.Send(body, ("Authorization", "Bearer wrong"));
        (await tenant.Host.Client(null).Post("/hooks/none", new { })).ShouldBeProblem(404, "not_found");

        (await hook.Deliveries()).ShouldBeEmpty();
        (await tenant.Viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);
        var audit = await tenant.Auditor.Get("/api/v1/audit?limit=200");
        var rows = audit["items"].EnumerateArray().Where(r => Text(r, "actor") == "hook:alertmanager").ToList();
        rows.Count.ShouldBeInRange(1, 2 * DeniedRequestAuditor.MaxEntriesPerMinute);
        Text(rows[^1], "outcome").ShouldBe("unauthorized");
        var basic = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes("cavra:" + hook.Secret));
        (await hook.Send(body, ("Authorization", "Basic " + basic))).Status.ShouldBe(202);
    }

    [Fact]
    public async Task BodyThatIsNoDelivery_IsRefused()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook());

        (await hook.Deliver("{")).ShouldBeProblem(400, "malformed_body");
        (await hook.Deliver("""{"alerts": [], "alerts": []}""")).ShouldBeProblem(400, "malformed_body");
        var other = (await hook.Deliver("""{"alerts": 7}""")).ShouldBeProblem(400, "malformed_body");
        other["detail"].GetString()!.ShouldContain("alerts: must be an array");
        (await hook.Deliver($$"""{"alerts": [], "x": "{{new string('x', 1 << 20)}}"}""")).ShouldBeProblem(413, "body_too_large");
        (await hook.Deliver("""{"alerts": []}""")).Status.ShouldBe(202);
    }

    /// <summary>Creates a runbook that requires approval and makes an approver known to the server.</summary>
    private static async Task<string> Gated(Tenant tenant)
    {
        await tenant.Approver.Get("/api/v1/executions");
        return await tenant.GatedRunbook();
    }

    private static JsonElement Only(ApiAnswer answer)
    {
        answer.Status.ShouldBe(202, answer.Text);
        return answer["alerts"].EnumerateArray().Single();
    }

    private static string Counts(ApiAnswer answer)
    {
        answer.Status.ShouldBe(202, answer.Text);
        return string.Join(' ', answer["counts"].EnumerateArray().Select(c => $"{c.GetProperty("outcome").GetString()}={c.GetProperty("count")}"));
    }

    private static string? Text(JsonElement row, string name) => row.GetProperty(name).GetString();
}
