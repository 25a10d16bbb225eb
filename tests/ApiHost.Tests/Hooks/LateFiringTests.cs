using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>
/// Deliveries can arrive out of order. For every provider, a firing notification that arrives after its own resolution must not start a
/// session.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class LateFiringTests(ApiFixture fixture)
{
    private const string Prometheus = """{"alerts": [{"status": "$1", "fingerprint": "f1", "startsAt": "2026-01-31T12:00:00Z", "labels": {}}]}""";
    private const string Generic = """{"id": "f1", "starts_at": "2026-01-31T12:00:00Z", "status": "$1"}""";

    private const string Pagerduty = """
        {"event": {"event_type": "incident.$1", "occurred_at": "2026-01-31T12:$2:00Z",
          "data": {"type": "incident", "id": "P1", "created_at": "2026-01-31T12:00:00Z"}}}
        """;

    private const string Opsgenie = """{"action": "$1", "alert": {"alertId": "o1", "createdAt": 1769860800000}}""";

    private const string Jira = """
        {"webhookEvent": "jira:issue_updated", "timestamp": 17698608$20000,
          "issue": {"id": "1", "fields": {"created": "2026-01-31T12:00:00.000+0000", "status": {"statusCategory": {"key": "$1"}}}}}
        """;

    private const string Servicenow = """
        {"sys_id": "s1", "number": "INC1", "state": "$1", "opened_at": "2026-01-31 12:00:00", "sys_updated_on": "2026-01-31 12:$2:00"}
        """;

    [Theory]
    [InlineData("alertmanager", Prometheus, "resolved", "firing", null)]
    [InlineData("grafana", Prometheus, "resolved", "firing", null)]
    [InlineData("generic", Generic, "resolved", "firing", null)]
    [InlineData("opsgenie", Opsgenie, "Close", "Create", null)]
    [InlineData("pagerduty", Pagerduty, "resolved", "triggered", "reopened")]
    [InlineData("jira", Jira, "done", "new", "new")]
    [InlineData("servicenow", Servicenow, "6", "2", "2")]
    public async Task FiringAfterItsEnd_StartsNothing_UnlessItHappenedLater(string kind, string body, string end, string firing, string? again)
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), kind);

        (await Outcome(hook, kind, body, end, 20)).ShouldBe("resolved");
        (await Outcome(hook, kind, body, firing, 10)).ShouldBe("resolved");
        (await tenant.Viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);

        if (again is not null) (await Outcome(hook, kind, body, again, 30)).ShouldBe("started");
    }

    private static async Task<string?> Outcome(HookSource hook, string kind, string template, string status, int minute)
    {
        var body = template.Replace("$1", status, StringComparison.Ordinal)
            .Replace("$2", minute.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        var answer = kind switch
        {
            "generic" => await hook.DeliverSigned(body, DateTimeOffset.UtcNow),
            "grafana" => await hook.Send(body, ("X-Grafana-Alerting-Signature", hook.Hmac(body))),
            "pagerduty" => await hook.Send(body, ("X-PagerDuty-Signature", "v1=" + hook.Hmac(body))),
            "jira" => await hook.Send(body, ("X-Hub-Signature", "sha256=" + hook.Hmac(body))),
            _ => await hook.Deliver(body),
        };
        answer.Status.ShouldBe(202, answer.Text);
        return answer["alerts"][0].GetProperty("outcome").GetString();
    }
}
