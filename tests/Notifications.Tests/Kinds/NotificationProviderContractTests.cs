using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.Notifications.Tests.Kinds;

/// <summary>Sends each provider type's request to a stand-in that validates it as the real service would.</summary>
public sealed class NotificationProviderContractTests
{
    private const string AlertPayload = """
        {"event_type":"cavra.go_backend.rollback_drill.acknowledgement_audit_worker_health_alert","session_id":"gordackhealth-1","generated_at":"2026-01-31T12:00:00.000Z","generated_by":"console",
         "title":"Rollback drill audit worker health is critical","alert_level":"critical","summary":{"run_count":0,"missed_run_count":1},"alerts":[{"severity":"critical","category":"missed_worker_run","message":"m"}],
         "long":"x"}
        """;

    private const string SessionPayload = """
        {"event":"session.failed","session_id":7,"tenant_id":"demo","ticket_id":"INC-1","runbook_id":"rb-a","title":"*wipe* {noformat}\n<script>","environment":"prod","reason":"step_failed",
         "at":"2026-01-31T12:00:00.000Z","link":"/executions/7"}
        """;

    [Theory]
    [InlineData("slack")]
    [InlineData("teams")]
    [InlineData("google_chat")]
    [InlineData("webhook")]
    [InlineData("splunk")]
    [InlineData("sentinel")]
    [InlineData("datadog")]
    [InlineData("jira")]
    [InlineData("servicenow")]
    [InlineData("pagerduty")]
    public async Task Deliver_EachProviderType_AcceptsAlertsAndSessionEvents(string type)
    {
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        using var client = TestNotificationClientFactory.Create(new EgressGuard([receiver.Target]), TimeSpan.FromSeconds(20), TimeProvider.System);
        var provider = NotificationProviderRegistry.FindProvider(type)!;
        var settings = new NotificationProviderSettings
        {
            Name = "c",
            Type = type,
            Url = new Uri($"{receiver.Address}/{type}"),
            Token = new string('k', 32),
            ApiKey = new string('k', 32),
            ApiKeyHeader = provider.ApiKeyHeader,
        };
        foreach (var (name, payload) in new[] { ("cavra.alert", AlertPayload), ("session.failed", SessionPayload) })
        {
            var content = new NotificationContent("id-1", name, JsonDocument.Parse(payload).RootElement, "http://console/x") { Installation = "i-1" };
            var outcome = await client.DeliverAsync(settings, provider.BuildRequest(settings, content)!, default);
            outcome.Success.ShouldBeTrue((await receiver.WaitForRequestAsync()).Body);
        }
    }

    [Fact]
    public void TypeNames_ComparedToContract_MatchExactly() =>
        NotificationProviderRegistry.TypeNames.ShouldBe(["slack", "teams", "google_chat", "webhook", "splunk", "sentinel", "datadog", "jira", "servicenow", "email", "pagerduty"]);
}
