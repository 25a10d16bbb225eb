using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>
/// Deliveries can arrive out of order. For every provider, a firing notification that arrives after its own resolution must not start a
/// session.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class OutOfOrderAlertTests(ApiFixture fixture)
{
    private const string PrometheusTemplate = """{"alerts": [{"status": "$1", "fingerprint": "f1", "startsAt": "2026-01-31T12:00:00Z", "labels": {}}]}""";
    private const string GenericTemplate = """{"id": "f1", "starts_at": "2026-01-31T12:00:00Z", "status": "$1"}""";

    private const string PagerDutyTemplate = """
        {"event": {"event_type": "incident.$1", "occurred_at": "2026-01-31T12:$2:00Z",
          "data": {"type": "incident", "id": "P1", "created_at": "2026-01-31T12:00:00Z"}}}
        """;

    private const string OpsgenieTemplate = """{"action": "$1", "alert": {"alertId": "o1", "createdAt": 1769860800000}}""";

    private const string JiraTemplate = """
        {"webhookEvent": "jira:issue_updated", "timestamp": 17698608$20000,
          "issue": {"id": "1", "fields": {"created": "2026-01-31T12:00:00.000+0000", "status": {"statusCategory": {"key": "$1"}}}}}
        """;

    private const string ServiceNowTemplate = """
        {"sys_id": "s1", "number": "INC1", "state": "$1", "opened_at": "2026-01-31 12:00:00", "sys_updated_on": "2026-01-31 12:$2:00"}
        """;

    [Theory]
    [InlineData("alertmanager", PrometheusTemplate, "resolved", "firing", null)]
    [InlineData("grafana", PrometheusTemplate, "resolved", "firing", null)]
    [InlineData("generic", GenericTemplate, "resolved", "firing", null)]
    [InlineData("opsgenie", OpsgenieTemplate, "Close", "Create", null)]
    [InlineData("pagerduty", PagerDutyTemplate, "resolved", "triggered", "reopened")]
    [InlineData("jira", JiraTemplate, "done", "new", "new")]
    [InlineData("servicenow", ServiceNowTemplate, "6", "2", "2")]
    public async Task Deliver_FiringAfterResolution_StartsSessionOnlyIfNewer(
        string kind, string body, string resolved, string firing, string? reopened)
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), kind);

        (await DeliverAndGetOutcomeAsync(hook, kind, body, resolved, 20)).ShouldBe("resolved");
        (await DeliverAndGetOutcomeAsync(hook, kind, body, firing, 10)).ShouldBe("resolved");
        (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);

        if (reopened is not null) (await DeliverAndGetOutcomeAsync(hook, kind, body, reopened, 30)).ShouldBe("started");
    }

    private static async Task<string?> DeliverAndGetOutcomeAsync(HookTestSender hook, string kind, string template, string status, int minute)
    {
        var body = template.Replace("$1", status, StringComparison.Ordinal)
            .Replace("$2", minute.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        var response = kind switch
        {
            "generic" => await hook.DeliverSignedAsync(body, DateTimeOffset.UtcNow),
            "grafana" => await hook.DeliverWithHeadersAsync(body, ("X-Grafana-Alerting-Signature", hook.ComputeHmac(body))),
            "pagerduty" => await hook.DeliverWithHeadersAsync(body, ("X-PagerDuty-Signature", "v1=" + hook.ComputeHmac(body))),
            "jira" => await hook.DeliverWithHeadersAsync(body, ("X-Hub-Signature", "sha256=" + hook.ComputeHmac(body))),
            _ => await hook.DeliverWithBearerTokenAsync(body),
        };
        response.Status.ShouldBe(202, response.Text);
        return response["alerts"][0].GetProperty("outcome").GetString();
    }
}
