using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests the outbox and its sender on a real server, against stand-ins that validate requests as Slack and PagerDuty do.</summary>
public sealed class NotificationTests(NotificationHost host) : IClassFixture<NotificationHost>
{
    private const string Path = "/api/v1/notifications";

    [Fact]
    public async Task Approval_IsAskedForRemindedOfAndEscalated_InEachReceiversOwnForm_WithoutACommand()
    {
        var tenant = New();
        await tenant.Runbook("rb-secretive", "  - name: Gated\n    command: [\"/bin/echo\", \"the-command-text\"]\n    critical: true\n");
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-secretive");
        await worker.TakeAssignment();
        string[] wanted = ["approval.requested", "approval.reminder", "approval.expired"];
        var seen = new HashSet<(string Path, string Event)>();
        while (!wanted.All(e => new[] { "/slack", "/pagerduty", "/hook" }.All(p => seen.Contains((p, e)))))
        {
            var got = await host.Receiver.Next(About(id));
            got.Answered.ShouldBeOneOf(200, 202);
            if (got.Path == "/room") continue;
            got.Body.ShouldNotContain("the-command-text");
            got.Headers["Idempotency-Key"].ShouldStartWith("ntf-");
            if (got.Path == "/hook")
            {
                got.Headers["X-Cavra-Signature"]
                    .ShouldBe(
                        NotificationClient.ComputeSignature(
                            "hook-secret",
                            long.Parse(got.Headers["X-Cavra-Timestamp"]),
                            System.Text.Encoding.UTF8.GetBytes(got.Body)
                        )
                    );
                got.Json.GetProperty("link").GetString().ShouldStartWith(host.Host.Address.ToString().TrimEnd('/'));
            }

            seen.Add((got.Path, wanted.First(e => got.Body.Contains(e, StringComparison.Ordinal))));
        }

        // The escalated approval can still be approved.
        var waiting = await tenant.Viewer.Until(id, "waiting_for_approval");
        waiting.GetProperty("approvals").EnumerateArray().Last().GetProperty("escalated_from").GetString().ShouldNotBeNull();
        (await tenant.Approver.Post($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ChannelThatAsksForDetails_IsShownTheCommandWithoutItsSecrets_AndWhoAsked()
    {
        var tenant = New();
        await tenant.Runbook(
            "rb-shown",
            "  - name: Gated\n    command: [\"/bin/echo\", \"two words\", \"--password\", \"MysqlSecret2\", \"ansible_password=MysqlSecret3\"]\n    critical: true\n    rollback: {command: [\"/bin/true\"], conditions: [failure]}\n"
        );
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-shown", profile: "staging-standard");
        await worker.TakeAssignment();

        var got = await host.Receiver.Next(n => n.Path == "/room" && About(id)(n));

        got.Answered.ShouldBe(200);
        got.Body.ShouldContain("/bin/echo 'two words' --password *** ansible_password=***");
        got.Body.ShouldNotContain("MysqlSecret");
        got.Body.ShouldContain("Requested by otto");
        got.Body.ShouldContain("Sign in to review");
    }

    [Fact]
    public async Task ManualStep_IsToldOf_AndAgainWhileNobodyAnswers()
    {
        var tenant = New();
        await tenant.Runbook("rb-asks", "  - {name: Look, ask: Is the secret-dashboard green?, by: sre}\n");
        var answered = await tenant.Start("rb-asks");
        var asked = await host.Receiver.Next(n => n.Path == "/hook" && About(answered)(n));
        (await tenant.Approver.Post($"/api/v1/executions/{answered}/answer", new { step_number = 1 })).Status.ShouldBe(200);
        var open = await tenant.Start("rb-asks");
        var again = await host.Receiver.Next(n => n.Path == "/hook" && n.Body.Contains("question.reminder", StringComparison.Ordinal));

        (asked.Json.GetProperty("event").GetString(), asked.Json.GetProperty("step_number").GetInt32()).ShouldBe(("question.asked", 1));
        (asked.Json.GetProperty("step").GetString(), asked.Json.GetProperty("answered_by").GetString()).ShouldBe(("Look", "sre"));
        asked.Body.ShouldNotContain("secret-dashboard");
        About(open)(again).ShouldBeTrue("the other question was answered before its reminder was due: " + again.Body);
        (await tenant.Operator.Post($"/api/v1/executions/{open}/cancel", new { reason = "seen" })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task EndpointThatFails_DelaysNobody_IsADeadLetter_AndIsSentAgainByHand()
    {
        var tenant = New();
        for (var n = 0; n < 3; n++) host.Flaky.Answer(500);
        var id = await Fail(tenant);
        await host.Receiver.Next(n => n.Path == "/hook" && About(id)(n));

        var dead = await Until(tenant, "dead", "flaky");
        dead.GetProperty("attempts").GetInt32().ShouldBe(3);
        dead.GetProperty("last_status").GetInt32().ShouldBe(500);
        dead.GetProperty("last_error").GetString().ShouldBe("HTTP 500");
        (dead.GetProperty("event").GetString(), dead.GetProperty("session_id").GetInt64()).ShouldBe(("session.failed", id));
        var ids = new HashSet<string>();
        for (var n = 0; n < 3; n++) ids.Add((await host.Flaky.Next(About(id))).Headers["Idempotency-Key"]);
        ids.ShouldHaveSingleItem("each attempt has the same id");

        var number = dead.GetProperty("notification_id").GetInt64();
        (await tenant.Operator.Post($"{Path}/{number}/resend", new { })).ShouldBeProblem(403, "forbidden");
        (await New().Admin.Post($"{Path}/{number}/resend", new { })).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.Post($"{Path}/{number}/resend", new { }))["state"].GetString().ShouldBeOneOf("pending", "delivered");
        (await host.Flaky.Next(About(id))).Headers["Idempotency-Key"].ShouldBe(ids.Single());
        (await Until(tenant, "delivered", "flaky")).GetProperty("notification_id").GetInt64().ShouldBe(number);
        (await tenant.Auditor.Get("/api/v1/audit"))["items"]
            .EnumerateArray()
            .ShouldContain(r => r.GetProperty("action").GetString() == "notification.resend");
    }

    [Fact]
    public async Task F01_CrashAtTheMark_NothingWasSentAgain_AndTheRepeatSendsOnce()
    {
        var tenant = New();
        await Fail(tenant, told: true);
        var number = (await Until(tenant, "dead", "inner")).GetProperty("notification_id").GetInt64();
        var key = ("Idempotency-Key", tenant.Name + "-resend");
        await using (await LostMark.Of(host.Host, key.Item2))
            (await tenant.Admin.Post($"{Path}/{number}/resend", new { }, key)).Status.ShouldBeGreaterThanOrEqualTo(500);
        (await Until(tenant, "dead", "inner")).GetProperty("notification_id").GetInt64().ShouldBe(number, "there is no change without its mark");
        (await Resends(tenant)).ShouldBe(0);
        var sent = await tenant.Admin.Post($"{Path}/{number}/resend", new { }, key);
        (sent.Status, sent["state"].GetString(), sent["attempts"].GetInt32()).ShouldBe((200, "pending", 0));
        var again = await tenant.Admin.Post($"{Path}/{number}/resend", new { }, key);
        (again.Headers["Idempotent-Replayed"], again.Text).ShouldBe(("true", sent.Text));
        (await Resends(tenant)).ShouldBe(1);
    }

    [Fact]
    public async Task D10_ConnectorToAnInnerAddressThatIsNotListed_IsDeadAtOnce()
    {
        var tenant = New();
        await Fail(tenant, told: true);
        var dead = await Until(tenant, "dead", "inner");
        dead.GetProperty("attempts").GetInt32().ShouldBe(1);
        dead.GetProperty("last_error").GetString()!.ShouldStartWith("egress refused");
    }

    [Fact]
    public async Task List_IsTheTenantsOwn_AndChecksItsQuery()
    {
        var tenant = New();
        await Fail(tenant, told: true);
        await Until(tenant, "dead", "inner");
        (await New().Admin.Get(Path))["items"].GetArrayLength().ShouldBe(0);
        (await tenant.Admin.Get(Path + "?limit=1"))["next_cursor"].GetString().ShouldNotBeNull();
        (await tenant.Admin.Get(Path + "?state=lost")).ShouldName("state");
        (await tenant.Admin.Get(Path + "?cursor=!")).ShouldName("cursor");
        (await tenant.Admin.Post(Path + "/abc/resend", new { })).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.Post(Path + "/1/resend", new { force = true })).ShouldName("force");
    }

    private static async Task<int> Resends(Tenant tenant) =>
        (await tenant.Auditor.Get("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .Count(row => row.GetProperty("action").GetString() == "notification.resend");

    private Tenant New() => host.NewTenant();

    private static Func<ReceivedNotice, bool> About(long session) => notice =>
        notice.Body.Contains($"/executions/{session}\"", StringComparison.Ordinal)
        || notice.Body.Contains($"/executions/{session}?step=", StringComparison.Ordinal);

    // With told, also waits for delivery to the flaky receiver, so that the notification cannot consume responses that another test
    // scripts.
    private static async Task<long> Fail(Tenant tenant, bool told = false)
    {
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        await worker.Finish(await worker.Next("session.command"), "failed", 1);
        await tenant.Viewer.Until(id, "failed");
        if (told) await Until(tenant, "delivered", "flaky");
        return id;
    }

    private static async Task<JsonElement> Until(Tenant tenant, string state, string connector)
    {
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(50));
        var found = await poller.ReadUntilAsync(() => tenant.Admin.Get($"{Path}?state={state}&connector={connector}"), page =>
        {
            page.Status.ShouldBe(200, page.Text);
            return page["items"].GetArrayLength() > 0;
        }, $"a {state} notification of {connector}");
        return found["items"][0];
    }
}
