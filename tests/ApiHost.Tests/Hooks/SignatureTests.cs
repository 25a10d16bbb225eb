using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests how each provider authenticates its deliveries. See "Configure the sender" in docs/guides/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class SignatureTests(ApiFixture fixture)
{
    private const string Incident = """
        {"event": {"id": "e1", "event_type": "incident.triggered",
          "data": {"type": "incident", "id": "P1", "title": "t", "created_at": "2026-01-31T12:00:00Z"}}}
        """;

    private const string Issue = """
        {"webhookEvent": "jira:issue_created",
         "issue": {"id": "1", "key": "OPS-1", "fields": {"summary": "s", "created": "2026-01-31T12:00:00.000+0000"}}}
        """;

    [Fact]
    public async Task Generic_TakesASignedDeliveryOnce()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), "generic");
        var now = DateTimeOffset.UtcNow;

        (await hook.DeliverSigned("""{"id": "a"}""", now)).Status.ShouldBe(202);
        var again = await hook.DeliverSigned("""{"id": "a"}""", now);

        (again.Status, again["repeated"].GetBoolean()).ShouldBe((200, true));
        (await tenant.Viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(1);
        (await hook.Deliveries()).Count.ShouldBe(1);
    }

    [Theory]
    [InlineData(-6)]
    [InlineData(6)]
    public async Task Generic_RefusesATimeFarFromNow(int minutes)
    {
        var hook = await HookSource.Add(fixture.NewTenant(), "rb-none", "generic");

        var late = await hook.DeliverSigned("{}", DateTimeOffset.UtcNow.AddMinutes(minutes));

        late.ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain("within 5 minutes");
    }

    [Theory]
    [InlineData("generic", "{}", "X-Cavra-Signature", "v1=")]
    [InlineData("pagerduty", Incident, "X-PagerDuty-Signature", "v1=")]
    [InlineData("jira", Issue, "X-Hub-Signature", "sha256=")]
    [InlineData("grafana", """{"alerts": []}""", "X-Grafana-Alerting-Signature", "")]
    public async Task SignatureOfAnotherBodyOrSecret_IsRefused(string kind, string body, string header, string scheme)
    {
        var hook = await HookSource.Add(fixture.NewTenant(), "rb-none", kind);
        var time = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";
        var signed = kind == "generic" ? time + "." : "";

        foreach (var wrong in new[] { "", "x", scheme + "00", scheme + hook.Hmac(signed + body + " "), hook.Hmac(signed + body)[1..] })
            (await hook.Send(body, (header, wrong), ("X-Cavra-Timestamp", time))).ShouldBeProblem(401, "unauthorized");
        (await hook.Deliver(body)).ShouldBeProblem(401, "unauthorized");
        (await hook.Send(body, (header, scheme + hook.Hmac(signed + body)), ("X-Cavra-Timestamp", time))).Status.ShouldBe(202);
    }

    [Fact]
    public async Task Grafana_MaySignATimeToo()
    {
        const string Body = """{"alerts": []}""";
        var hook = await HookSource.Add(fixture.NewTenant(), "rb-none", "grafana");
        var time = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";

        (await Send(time, time + ":" + Body)).ShouldBe(202);
        (await Send("1", "1:" + Body)).ShouldBe(401);
        foreach (var _ in "12") (await Send(null, Body)).ShouldBe(202, "reminders are equal");

        async Task<int> Send(string? at, string signed)
        {
            var signature = ("X-Grafana-Alerting-Signature", hook.Hmac(signed));
            return (await (at is null ? hook.Send(Body, signature) : hook.Send(Body, signature, ("X-Grafana-Alerting-Timestamp", at)))).Status;
        }
    }

    [Fact]
    public async Task Pagerduty_BringsItsSecret_AndMaySignUnderTwo()
    {
        const string Secret = "secret-made-by-pagerduty";
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), "pagerduty");

        var replaced = await tenant.Admin.Post("/api/v1/hooks/pagerduty/secret", new { secret = Secret });

        (replaced.Status, replaced.Text.Contains(Secret, StringComparison.Ordinal)).ShouldBe((200, false));
        (await hook.Send(Incident, ("X-PagerDuty-Signature", "v1=" + hook.Hmac(Incident)))).ShouldBeProblem(401, "unauthorized");
        hook.Secret = Secret;
        (await hook.Send(Incident, ("X-PagerDuty-Signature", $"v1={new string('0', 64)},v1={hook.Hmac(Incident)}"))).Status.ShouldBe(202);
    }
}
