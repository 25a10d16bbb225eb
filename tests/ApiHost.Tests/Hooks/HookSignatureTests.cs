using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests how each provider authenticates its deliveries. See "Configure the sender" in docs/guides/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookSignatureTests(ApiFixture fixture)
{
    private const string PagerDutyIncident = """
        {"event": {"id": "e1", "event_type": "incident.triggered",
          "data": {"type": "incident", "id": "P1", "title": "t", "created_at": "2026-01-31T12:00:00Z"}}}
        """;

    private const string JiraIssue = """
        {"webhookEvent": "jira:issue_created",
         "issue": {"id": "1", "key": "OPS-1", "fields": {"summary": "s", "created": "2026-01-31T12:00:00.000+0000"}}}
        """;

    [Fact]
    public async Task GenericHook_ReplayedSignedDelivery_IsProcessedOnce()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), "generic");
        var now = DateTimeOffset.UtcNow;

        (await hook.DeliverSignedAsync("""{"id": "a"}""", now)).Status.ShouldBe(202);
        var again = await hook.DeliverSignedAsync("""{"id": "a"}""", now);

        (again.Status, again["repeated"].GetBoolean()).ShouldBe((200, true));
        (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(1);
        (await hook.ListDeliveriesAsync()).Count.ShouldBe(1);
    }

    [Theory]
    [InlineData(-6)]
    [InlineData(6)]
    public async Task GenericHook_TimestampOutsideTolerance_Returns401(int minutes)
    {
        var hook = await HookTestSender.CreateHookAsync(fixture.CreateTenant(), "rb-none", "generic");

        var late = await hook.DeliverSignedAsync("{}", DateTimeOffset.UtcNow.AddMinutes(minutes));

        late.ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain("within 5 minutes");
    }

    [Theory]
    [InlineData("generic", "{}", "X-Cavra-Signature", "v1=")]
    [InlineData("pagerduty", PagerDutyIncident, "X-PagerDuty-Signature", "v1=")]
    [InlineData("jira", JiraIssue, "X-Hub-Signature", "sha256=")]
    [InlineData("grafana", """{"alerts": []}""", "X-Grafana-Alerting-Signature", "")]
    public async Task Deliver_InvalidSignature_Returns401(string kind, string body, string header, string scheme)
    {
        var hook = await HookTestSender.CreateHookAsync(fixture.CreateTenant(), "rb-none", kind);
        var time = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";
        var signedPrefix = kind == "generic" ? time + "." : "";

        foreach (var invalidSignature in new[] { "", "x", scheme + "00", scheme + hook.ComputeHmac(signedPrefix + body + " "), hook.ComputeHmac(signedPrefix + body)[1..] })
            (await hook.DeliverWithHeadersAsync(body, (header, invalidSignature), ("X-Cavra-Timestamp", time))).ShouldBeProblem(401, "unauthorized");
        (await hook.DeliverWithBearerTokenAsync(body)).ShouldBeProblem(401, "unauthorized");
        (await hook.DeliverWithHeadersAsync(body, (header, scheme + hook.ComputeHmac(signedPrefix + body)), ("X-Cavra-Timestamp", time))).Status.ShouldBe(202);
    }

    [Fact]
    public async Task GrafanaHook_OptionalTimestamp_IsVerifiedWhenPresent()
    {
        const string Body = """{"alerts": []}""";
        var hook = await HookTestSender.CreateHookAsync(fixture.CreateTenant(), "rb-none", "grafana");
        var time = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";

        (await SendSignedAsync(time, time + ":" + Body)).ShouldBe(202);
        (await SendSignedAsync("1", "1:" + Body)).ShouldBe(401);
        foreach (var _ in "12") (await SendSignedAsync(null, Body)).ShouldBe(202, "reminders are equal");

        async Task<int> SendSignedAsync(string? timestamp, string signedText)
        {
            var signature = ("X-Grafana-Alerting-Signature", hook.ComputeHmac(signedText));
            return (await (timestamp is null
                ? hook.DeliverWithHeadersAsync(Body, signature)
                : hook.DeliverWithHeadersAsync(Body, signature, ("X-Grafana-Alerting-Timestamp", timestamp)))).Status;
        }
    }

    [Fact]
    public async Task PagerDutyHook_ProvidedSecret_AcceptsAnyMatchingSignature()
    {
        const string Secret = "secret-made-by-pagerduty";
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), "pagerduty");

        var replaced = await tenant.Admin.PostAsync("/api/v1/hooks/pagerduty/secret", new { secret = Secret });

        (replaced.Status, replaced.Text.Contains(Secret, StringComparison.Ordinal)).ShouldBe((200, false));
        (await hook.DeliverWithHeadersAsync(PagerDutyIncident, ("X-PagerDuty-Signature", "v1=" + hook.ComputeHmac(PagerDutyIncident)))).ShouldBeProblem(401, "unauthorized");
        hook.Secret = Secret;
        (await hook.DeliverWithHeadersAsync(PagerDutyIncident, ("X-PagerDuty-Signature", $"v1={new string('0', 64)},v1={hook.ComputeHmac(PagerDutyIncident)}"))).Status.ShouldBe(202);
    }
}
