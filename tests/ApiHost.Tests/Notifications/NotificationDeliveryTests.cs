using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests the outbox and its sender on a real server, against stand-ins that validate requests as Slack and PagerDuty do.</summary>
public sealed partial class NotificationDeliveryTests(NotificationServerFixture fixture) : IClassFixture<NotificationServerFixture>, IAsyncLifetime
{
    private const string BasePath = "/api/v1/notifications";

    /// <summary>The shared Slack connectors send one message a second, so the backlog of an earlier test would delay this one.</summary>
    public async ValueTask InitializeAsync() =>
        await fixture.Host.ExecuteSqlAsync("DELETE FROM outbox WHERE connector IN ('chat', 'room') AND attempts = 0");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("chat")]
    [InlineData("pager")]
    [InlineData("hook")]
    public async Task TestNotification_RepeatedRequest_IsDeliveredAndAuditedOnce(string connector)
    {
        var tenant = CreateTenant();
        for (var attempt = 0; attempt < 2; attempt++)
            (await tenant.Admin.PostAsync($"/api/v1/notification-connectors/{connector}/test", new { }, ("Idempotency-Key", "k"))).Status.ShouldBe(200);

        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50)).UntilAsync(
            async () => (await tenant.Admin.GetAsync(BasePath + "?state=delivered"))["items"].GetArrayLength() > 0);

        (await tenant.Admin.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(1);
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=notification.test"))["items"].GetArrayLength().ShouldBe(1);
        var connectors = await tenant.Admin.GetAsync("/api/v1/notification-connectors");
        connectors["items"].EnumerateArray().Where(c => c.GetProperty("last_delivered_at").ValueKind != JsonValueKind.Null)
            .Select(c => c.GetProperty("name").GetString()).ShouldBe([connector]);
        connectors.Text.ShouldNotContain("/slack", Case.Sensitive, "the path of a Slack URL is a secret");
    }

    [Fact]
    public async Task Approval_RequestReminderAndExpiry_NotifyEachProviderWithoutCommand()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-secretive", "  - name: Gated\n    command: [\"/bin/echo\", \"the-command-text\"]\n    critical: true\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-secretive");
        await worker.AcceptNextAssignmentAsync();
        string[] expectedEvents = ["approval.requested", "approval.reminder", "approval.expired"];
        var seen = new HashSet<(string Path, string Event)>();
        while (!expectedEvents.All(e => new[] { "/slack", "/pagerduty", "/hook" }.All(p => seen.Contains((p, e)))))
        {
            var notification = await fixture.Receiver.WaitForRequestAsync(CreateSessionFilter(id));
            notification.Answered.ShouldBeOneOf(200, 202);
            if (notification.Path == "/room") continue;
            notification.Body.ShouldNotContain("the-command-text");
            notification.Headers["Idempotency-Key"].ShouldStartWith("ntf-");
            if (notification.Path == "/hook")
            {
                notification.Headers["X-Cavra-Signature"]
                    .ShouldBe(
                        NotificationClient.ComputeSignature(
                            "hook-secret",
                            long.Parse(notification.Headers["X-Cavra-Timestamp"]),
                            System.Text.Encoding.UTF8.GetBytes(notification.Body)
                        )
                    );
                notification.Json.GetProperty("link").GetString().ShouldStartWith(fixture.Host.Address.ToString().TrimEnd('/'));
            }

            seen.Add((notification.Path, expectedEvents.First(e => notification.Body.Contains(e, StringComparison.Ordinal))));
        }

        // The escalated approval can still be approved.
        var waiting = await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        waiting.GetProperty("approvals").EnumerateArray().Last().GetProperty("escalated_from").GetString().ShouldNotBeNull();
        (await tenant.Approver.PostAsync($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Approval_ProviderWithDetails_ReceivesMaskedCommandAndRequester()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-shown",
            "  - name: Gated\n    command: [\"/bin/echo\", \"two words\", \"--password\", \"MysqlSecret2\", \"ansible_password=MysqlSecret3\"] # gitleaks:allow\n    critical: true\n    rollback: {command: [\"/bin/true\"], conditions: [failure]}\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-shown", profile: "staging-standard");
        await worker.AcceptNextAssignmentAsync();

        var notification = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/room" && CreateSessionFilter(id)(n));

        notification.Answered.ShouldBe(200);
        notification.Body.ShouldContain("/bin/echo 'two words' --password *** ansible_password=***");
        notification.Body.ShouldNotContain("MysqlSecret");
        notification.Body.ShouldContain("Requested by otto");
        notification.Body.ShouldContain("Sign in to review");
    }

    [Fact]
    public async Task Approval_OfALoop_ListsItsItems()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-loop", "  - {for_each: [ann, bob], command: [/bin/echo, '{{item}}'], cwd: /run/cavra/folder/sub, critical: true}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-loop", profile: "staging-standard");
        await worker.AcceptNextAssignmentAsync();

        var notification = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/room" && CreateSessionFilter(id)(n));

        notification.Body.ShouldContain("for_each: 2 items: ann bob");
        notification.Body.ShouldContain("cwd: sub in a copy");
    }

    [Fact]
    public async Task ManualStep_Unanswered_SendsNotificationAndReminder()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-asks", "  - {name: Look, ask: Is the secret-dashboard green?, by: sre}\n");
        var answered = await tenant.StartSessionAsync("rb-asks");
        var question = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/hook" && CreateSessionFilter(answered)(n));
        (await tenant.Approver.PostAsync($"/api/v1/executions/{answered}/answer", new { step_number = 1 })).Status.ShouldBe(200);
        var open = await tenant.StartSessionAsync("rb-asks");
        var reminder = await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/hook" && n.Body.Contains("question.reminder", StringComparison.Ordinal));

        (question.Json.GetProperty("event").GetString(), question.Json.GetProperty("step_number").GetInt32()).ShouldBe(("question.asked", 1));
        (question.Json.GetProperty("step").GetString(), question.Json.GetProperty("answered_by").GetString()).ShouldBe(("Look", "sre"));
        question.Body.ShouldNotContain("secret-dashboard");
        CreateSessionFilter(open)(reminder).ShouldBeTrue("the other question was answered before its reminder was due: " + reminder.Body);
        (await tenant.Operator.PostAsync($"/api/v1/executions/{open}/cancel", new { reason = "seen" })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Delivery_FailingEndpoint_IsDeadLetteredAndCanBeResent()
    {
        var tenant = CreateTenant();
        // An earlier test's notification may still be on its way to this receiver.
        for (var n = 0; n < 3; n++) fixture.FlakyReceiver.EnqueueResponseFor($"\"{tenant.Name}\"", 500);
        var id = await RunFailingSessionAsync(tenant);
        await fixture.Receiver.WaitForRequestAsync(n => n.Path == "/hook" && CreateSessionFilter(id)(n));

        var dead = await WaitForNotificationAsync(tenant, "dead", "flaky");
        dead.GetProperty("attempts").GetInt32().ShouldBe(3);
        dead.GetProperty("last_status").GetInt32().ShouldBe(500);
        dead.GetProperty("last_error").GetString().ShouldBe("HTTP 500");
        (dead.GetProperty("event").GetString(), dead.GetProperty("session_id").GetInt64()).ShouldBe(("session.failed", id));
        var ids = new HashSet<string>();
        for (var n = 0; n < 3; n++) ids.Add((await fixture.FlakyReceiver.WaitForRequestAsync(CreateSessionFilter(id))).Headers["Idempotency-Key"]);
        ids.ShouldHaveSingleItem("each attempt has the same id");

        var notificationId = dead.GetProperty("notification_id").GetInt64();
        (await tenant.Operator.PostAsync($"{BasePath}/{notificationId}/resend", new { })).ShouldBeProblem(403, "forbidden");
        (await CreateTenant().Admin.PostAsync($"{BasePath}/{notificationId}/resend", new { })).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.PostAsync($"{BasePath}/{notificationId}/resend", new { }))["state"].GetString().ShouldBeOneOf("pending", "delivered");
        (await fixture.FlakyReceiver.WaitForRequestAsync(CreateSessionFilter(id))).Headers["Idempotency-Key"].ShouldBe(ids.Single());
        (await WaitForNotificationAsync(tenant, "delivered", "flaky")).GetProperty("notification_id").GetInt64().ShouldBe(notificationId);
        (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"]
            .EnumerateArray()
            .ShouldContain(r => r.GetProperty("action").GetString() == "notification.resend");
    }

    [Fact]
    public async Task F01_Resend_CrashAtIdempotencyRecord_RetryResendsOnce()
    {
        var tenant = CreateTenant();
        await RunFailingSessionAsync(tenant, waitForDelivery: true);
        var notificationId = (await WaitForNotificationAsync(tenant, "dead", "inner")).GetProperty("notification_id").GetInt64();
        var key = ("Idempotency-Key", tenant.Name + "-resend");
        await using (await IdempotencyKeyFault.InjectAsync(fixture.Host, key.Item2))
            (await tenant.Admin.PostAsync($"{BasePath}/{notificationId}/resend", new { }, key)).Status.ShouldBeGreaterThanOrEqualTo(500);
        (await WaitForNotificationAsync(tenant, "dead", "inner")).GetProperty("notification_id").GetInt64().ShouldBe(notificationId, "there is no change without its mark");
        (await CountAuditedResendsAsync(tenant)).ShouldBe(0);
        var sent = await tenant.Admin.PostAsync($"{BasePath}/{notificationId}/resend", new { }, key);
        (sent.Status, sent["state"].GetString(), sent["attempts"].GetInt32()).ShouldBe((200, "pending", 0));
        var again = await tenant.Admin.PostAsync($"{BasePath}/{notificationId}/resend", new { }, key);
        (again.Headers["Idempotent-Replayed"], again.Text).ShouldBe(("true", sent.Text));
        (await CountAuditedResendsAsync(tenant)).ShouldBe(1);
    }

    [Fact]
    public async Task D10_Delivery_UnlistedPrivateAddress_IsDeadLetteredWithoutRetry()
    {
        var tenant = CreateTenant();
        await RunFailingSessionAsync(tenant, waitForDelivery: true);
        var dead = await WaitForNotificationAsync(tenant, "dead", "inner");
        dead.GetProperty("attempts").GetInt32().ShouldBe(1);
        dead.GetProperty("last_error").GetString()!.ShouldStartWith("egress refused");
    }

    [Fact]
    public async Task ListNotifications_AnyQuery_IsTenantScopedAndValidated()
    {
        var tenant = CreateTenant();
        await RunFailingSessionAsync(tenant, waitForDelivery: true);
        await WaitForNotificationAsync(tenant, "dead", "inner");
        (await CreateTenant().Admin.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        (await tenant.Admin.GetAsync(BasePath + "?limit=1"))["next_cursor"].GetString().ShouldNotBeNull();
        (await tenant.Admin.GetAsync(BasePath + "?state=lost")).ShouldHaveFieldError("state");
        (await tenant.Admin.GetAsync(BasePath + "?cursor=!")).ShouldHaveFieldError("cursor");
        (await tenant.Admin.PostAsync(BasePath + "/abc/resend", new { })).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.PostAsync(BasePath + "/1/resend", new { force = true })).ShouldHaveFieldError("force");
    }

    private static async Task<int> CountAuditedResendsAsync(TestTenant tenant) =>
        (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .Count(row => row.GetProperty("action").GetString() == "notification.resend");

    private TestTenant CreateTenant() => fixture.CreateTenant();

    private static Func<ReceivedNotification, bool> CreateSessionFilter(long session) => notice =>
        notice.Body.Contains($"/executions/{session}\"", StringComparison.Ordinal)
        || notice.Body.Contains($"/executions/{session}?step=", StringComparison.Ordinal);

    // With waitForDelivery, also waits for delivery to the flaky receiver, so that the notification cannot consume responses that another test
    // scripts.
    private static async Task<long> RunFailingSessionAsync(TestTenant tenant, bool waitForDelivery = false)
    {
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 1);
        await tenant.Viewer.WaitForStateAsync(id, "failed");
        if (waitForDelivery) await WaitForNotificationAsync(tenant, "delivered", "flaky");
        return id;
    }

    private static async Task<JsonElement> WaitForNotificationAsync(TestTenant tenant, string state, string connector)
    {
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(50));
        var found = await poller.ReadUntilAsync(() => tenant.Admin.GetAsync($"{BasePath}?state={state}&connector={connector}"), page =>
        {
            page.Status.ShouldBe(200, page.Text);
            return page["items"].GetArrayLength() > 0;
        }, $"a {state} notification of {connector}");
        return found["items"][0];
    }
}
