using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests the notifications about runs and proposals that wait for a person.</summary>
public sealed partial class NotificationDeliveryTests
{
    private const string CheckStep = "  - {name: Check, command: [ls, /no/such/file]}\n";

    [Fact]
    public async Task Run_PausesAfterFailure_PagesFailureSubscribersUntilItContinues()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-check", CheckStep);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-check", profile: "staging-standard");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 2);

        var page = await WaitForPageAsync("/pagerduty-oncall", id, "trigger");
        page.GetProperty("payload").GetProperty("severity").GetString().ShouldBe("critical");
        var details = page.GetProperty("payload").GetProperty("custom_details");
        details.GetProperty("event").GetString().ShouldBe("session.paused");
        details.GetProperty("detail").GetString().ShouldBe("step 1 (Check) failed");
        details.GetProperty("next_command").GetString().ShouldBe($"cavra run show {id}");
        details.GetRawText().ShouldNotContain("/no/such/file");
        await WaitForNotificationAsync(tenant, "delivered", "flaky");

        (await tenant.Operator.PostAsync($"/api/v1/executions/{id}/directive", new { directive = "retry", reason = "fixed" })).Status.ShouldBe(200);

        await WaitForPageAsync("/pagerduty-oncall", id, "resolve");
        (await ListEventsAsync(tenant, "flaky")).ShouldBe(["session.paused"]);
        (await ListEventsAsync(tenant, "hook")).ShouldNotContain("incident.resolved");
    }

    [Fact]
    public async Task Run_PausedByOperator_NotifiesWithoutPagingFailureSubscribers()
    {
        var tenant = CreateTenant();
        var id = await tenant.StartSessionAsync(await tenant.SaveRunbookAsync("rb-check", CheckStep));

        (await tenant.Operator.PostAsync($"/api/v1/executions/{id}/pause", new { reason = "lunch" })).Status.ShouldBe(200);

        var message = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/slack" && CreateSessionFilter(id)(n));
        message.Answered.ShouldBe(200);
        message.Body.ShouldContain("Paused by otto");
        message.Body.ShouldContain($"Next: cavra run resume {id} --reason TEXT");
        (await ListEventsAsync(tenant, "oncall")).ShouldBeEmpty();
    }

    [Fact]
    public async Task ScheduledCheck_Fails_EndsAsFailedAndNotifies()
    {
        var tenant = CreateTenant();
        var schedule = new { runbook_id = await tenant.SaveRunbookAsync("rb-check", CheckStep), environment_profile = "staging-standard", every = "1d" };
        (await tenant.Operator.PutAsync("/api/v1/schedules/nightly", schedule)).Status.ShouldBe(201);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = (await tenant.Operator.PostAsync("/api/v1/schedules/nightly/run", new { }))["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();

        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 2);

        await tenant.Viewer.WaitForStateAsync(id, "failed");
        (await WaitForNotificationAsync(tenant, "delivered", "flaky")).GetProperty("event").GetString().ShouldBe("session.failed");
        (await tenant.Operator.PostAsync("/api/v1/schedules/nightly/run", new { }))["session_id"].GetInt64().ShouldNotBe(id);
    }

    [Fact]
    public async Task Run_NoWorkerCanTakeIt_NotifiesWithTheReason()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-gpu", CheckStep, "worker_requirements: {capabilities: [gpu]}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gpu");
        (await WaitForNotificationAsync(tenant, "pending", "hook")).GetProperty("attempts").GetInt32().ShouldBe(0);

        await MakeNotificationsDueAsync(tenant);

        var notice = (await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/hook" && CreateSessionFilter(id)(n))).Json;
        notice.GetProperty("event").GetString().ShouldBe("session.queued");
        notice.GetProperty("detail").GetString().ShouldBe($"w-{tenant.Name}: lacks the capability gpu");
        notice.GetProperty("next_command").GetString().ShouldBe($"cavra run why {id}");
    }

    [Fact]
    public async Task Run_WaitsForItsTurn_IsNeverAnnounced()
    {
        var tenant = CreateTenant();
        var runbook = await tenant.SaveRunbookAsync("rb-check", CheckStep);
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, $"w-{tenant.Name}", tenant.Name, concurrency: 1);
        await tenant.StartSessionAsync(runbook);
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await tenant.StartSessionAsync(runbook, ticket: "INC-2");
        var poller = new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50));
        Task<string> CountAsync(string condition) => fixture.Host.QueryScalarAsync(
            $"SELECT count(*)::text FROM outbox WHERE tenant_id = '{tenant.Name}' AND event_type = 'session.queued' AND {condition}");

        await MakeNotificationsDueAsync(tenant);
        await poller.UntilAsync(async () => await CountAsync("(attempts > 0 OR next_attempt_at < now())") == "0");
        (await CountAsync("delivered_at IS NULL")).ShouldNotBe("0", "the check is repeated while the run is queued");

        await worker.SendStepResultAsync(command);
        await worker.AcceptNextAssignmentAsync();
        await MakeNotificationsDueAsync(tenant);
        await poller.UntilAsync(async () => await CountAsync("true") == "0");
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Run_WaitsForLockOfPausedRun_IsAnnounced()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-lock", "  - {command: [/bin/touch, /tmp/a], targets: [db-1], confidence_score: 0.99, on_failure: pause}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var holder = await tenant.StartSessionAsync("rb-lock");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 1);
        await WaitForNotificationAsync(tenant, "delivered", "flaky");
        var id = await tenant.StartSessionAsync("rb-lock", ticket: "INC-2");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "executing");
        await tenant.Viewer.WaitForStateAsync(id, "queued");

        await MakeNotificationsDueAsync(tenant);

        var notice = (await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/hook" && CreateSessionFilter(id)(n))).Json;
        (notice.GetProperty("event").GetString(), notice.GetProperty("held_by_session").GetInt64()).ShouldBe(("session.queued", holder));
    }

    [Fact]
    public async Task Proposal_Opened_NotifiesWithoutItsTextAndPagesNobody()
    {
        var tenant = CreateTenant();
        var source = "runbook_id: rb-new\ntitle: New\nsteps:\n" + CheckStep;

        var proposal = await tenant.Operator.PostAsync("/api/v1/runbook-proposals", new { runbook_id = "rb-new", source, reason = "needed" });

        var id = proposal["proposal_id"].GetString()!;
        var message = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/slack" && n.Body.Contains(id, StringComparison.Ordinal));
        message.Body.ShouldContain("otto proposes a change to runbook rb-new");
        message.Body.ShouldContain($"cavra runbook proposal show {id}");
        message.Body.ShouldNotContain("/no/such/file");
        (await ListEventsAsync(tenant, "pager")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Approval_ScriptWithInputs_ShowsValuesInPlace()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-size", "  - {name: Gated, command: \"echo size={{inputs.size}}\", shell: true, critical: true}\n",
            "inputs: [{name: size, type: integer, default: 20}]\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-size", profile: "staging-standard");
        await worker.AcceptNextAssignmentAsync();

        var message = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/room" && CreateSessionFilter(id)(n));

        message.Json.GetProperty("blocks").EnumerateArray().Where(block => block.TryGetProperty("text", out _))
            .Select(block => block.GetProperty("text").GetProperty("text").GetString()).ShouldContain("echo size=\"20\"");
    }

    private static async Task<IEnumerable<string?>> ListEventsAsync(TestTenant tenant, string connector) =>
        (await tenant.Admin.GetAsync($"{BasePath}?state=all&connector={connector}"))["items"].EnumerateArray()
            .Select(item => item.GetProperty("event").GetString());

    private Task MakeNotificationsDueAsync(TestTenant tenant) =>
        fixture.Host.ExecuteSqlAsync($"UPDATE outbox SET next_attempt_at = now() WHERE tenant_id = '{tenant.Name}' AND attempts = 0");

    private async Task<JsonElement> WaitForPageAsync(string path, long session, string action) =>
        (await fixture.Receiver.WaitForRequestAsync(n => n.Path == path && n.Json.GetProperty("event_action").ValueEquals(action)
            && n.Json.GetProperty("dedup_key").GetString()!.EndsWith($":session:{session}", StringComparison.Ordinal))).Json;
}
