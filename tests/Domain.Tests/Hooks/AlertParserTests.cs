using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Tests.Hooks;

/// <summary>
/// Tests that every provider's deliveries are parsed into the same alert format. See "Configure the sender" in docs/guides/webhooks.md.
/// </summary>
public class AlertParserTests
{
    [Theory]
    [InlineData(HookKind.Alertmanager, SampleWebhookPayloads.Alertmanager, "b1c2d3e4f5a60718", "2026-01-31T11:58:00.000Z", "/var is 97% full", "critical")]
    [InlineData(HookKind.Grafana, SampleWebhookPayloads.Grafana, "57c6d9296de2ad39", "2026-01-31T12:00:00Z", "p99 is over 2 s", null)]
    [InlineData(HookKind.Pagerduty, SampleWebhookPayloads.Pagerduty, "PGR0VU2", "2026-01-31T12:00:00Z", "Checkout answers 5xx", "P1")]
    [InlineData(HookKind.Opsgenie, SampleWebhookPayloads.Opsgenie, "052652ac-5d1c-464a-812a-7dd18bbfba8c", "1769860800000", "Queue is stuck", "P2")]
    [InlineData(HookKind.Jira, SampleWebhookPayloads.Jira, "10002", "2026-01-31T12:00:00.000+0000", "Restart the search service", "High")]
    [InlineData(HookKind.Servicenow, SampleWebhookPayloads.Servicenow, "9d385017c611228701d22104cc95c371", "2026-01-31 12:00:00", "Mail is slow", "2")]
    [InlineData(HookKind.Generic, SampleWebhookPayloads.Generic, "job-17", "2026-01-31T03:00:00Z", "Nightly backup failed", "major")]
    public void Parse_ProviderDelivery_ReturnsFiringAlert(
        HookKind kind, string body, string fingerprint, string startsAt, string summary, string? severity)
    {
        var alert = ParseDelivery(kind, body).Alerts[0];

        (alert.Status, alert.Fingerprint, alert.StartsAt, alert.Summary).ShouldBe((AlertStatus.Firing, fingerprint, startsAt, summary));
        ((string?)alert.Document["severity"]).ShouldBe(severity);
        alert.Document["payload"].ShouldNotBeNull();
    }

    [Theory]
    [InlineData(HookKind.Pagerduty, SampleWebhookPayloads.Pagerduty, "incident.triggered", "incident.resolved", AlertStatus.Resolved)]
    [InlineData(HookKind.Pagerduty, SampleWebhookPayloads.Pagerduty, "incident.triggered", "incident.acknowledged", AlertStatus.Updated)]
    [InlineData(HookKind.Opsgenie, SampleWebhookPayloads.Opsgenie, "Create", "Close", AlertStatus.Resolved)]
    [InlineData(HookKind.Opsgenie, SampleWebhookPayloads.Opsgenie, "Create", "AddNote", AlertStatus.Updated)]
    [InlineData(HookKind.Jira, SampleWebhookPayloads.Jira, "\"new\"", "\"done\"", AlertStatus.Resolved)]
    [InlineData(HookKind.Jira, SampleWebhookPayloads.Jira, "jira:issue_created", "jira:issue_deleted", AlertStatus.Resolved)]
    [InlineData(HookKind.Jira, SampleWebhookPayloads.Jira, "jira:issue_created", "comment_created", AlertStatus.Updated)]
    [InlineData(HookKind.Servicenow, SampleWebhookPayloads.Servicenow, "\"state\": \"1\"", "\"state\": \"6\"", AlertStatus.Resolved)]
    [InlineData(HookKind.Servicenow, SampleWebhookPayloads.Servicenow, "\"state\": \"1\"", "\"state\": {\"value\": \"7\"}", AlertStatus.Resolved)]
    [InlineData(HookKind.Generic, SampleWebhookPayloads.Generic, "{\"id\"", "{\"status\": \"resolved\", \"id\"", AlertStatus.Resolved)]
    public void Parse_FollowUpEvent_ReturnsUpdatedOrResolvedAlert(HookKind kind, string body, string before, string after, AlertStatus status) =>
        ParseDelivery(kind, body.Replace(before, after, StringComparison.Ordinal)).Alerts.Single().Status.ShouldBe(status);

    [Fact]
    public void Parse_AlertmanagerWithoutFingerprint_DerivesItFromLabels()
    {
        static string GetFingerprint(string labels, string value)
        {
            var body = $$"""{"alerts": [{"status": "firing", "labels": {{labels}}, "annotations": {"value": "{{value}}"} }]}""";
            return ParseDelivery(HookKind.Alertmanager, body).Alerts[0].Fingerprint;
        }

        GetFingerprint("""{"a": "1", "b": "2"}""", "x").ShouldBe(GetFingerprint("""{"b": "2", "a": "1"}""", "y"));
        GetFingerprint("""{"a": "1", "b": "2"}""", "x").ShouldNotBe(GetFingerprint("""{"a": "1", "b": "3"}""", "x"));
    }

    [Fact]
    public void Parse_GenericWithoutIdOrStart_KeepsFingerprintWithNewStart()
    {
        var first = ParseDelivery(HookKind.Generic, """{"host": "a"}""", "100").Alerts[0];
        var second = ParseDelivery(HookKind.Generic, """[{"host": "a"}]""", "200").Alerts[0];

        second.Fingerprint.ShouldBe(first.Fingerprint);
        (first.StartsAt, second.StartsAt).ShouldBe(("100", "200"));
    }

    [Theory]
    [InlineData(HookKind.Pagerduty, """{"event": {"id": "1", "event_type": "pagey.ping", "data": {"type": "ping", "message": "Hello"}}}""")]
    [InlineData(HookKind.Jira, """{"webhookEvent": "user_created", "user": {}}""")]
    [InlineData(HookKind.Alertmanager, """{"alerts": []}""")]
    public void Parse_NonAlertEvent_ReturnsNoAlerts(HookKind kind, string body)
    {
        var result = ParseDelivery(kind, body);

        (result.Error, result.Alerts.Length).ShouldBe((null, 0));
    }

    [Theory]
    [InlineData(HookKind.Alertmanager, "{}", "alerts")]
    [InlineData(HookKind.Alertmanager, "[]", "object")]
    [InlineData(HookKind.Alertmanager, """{"alerts": [7]}""", "status")]
    [InlineData(HookKind.Grafana, """{"alerts": {"status": "firing"}}""", "array")]
    [InlineData(HookKind.Pagerduty, """{"messages": []}""", "PagerDuty v3")]
    [InlineData(HookKind.Pagerduty, """{"event": {"event_type": "incident.triggered", "data": {"type": "incident"}}}""", "event.data.id")]
    [InlineData(HookKind.Opsgenie, """{"alert": {}}""", "action")]
    [InlineData(HookKind.Opsgenie, """{"action": "Create", "alert": "x"}""", "alertId")]
    [InlineData(HookKind.Jira, """{"issue": {}}""", "webhookEvent")]
    [InlineData(HookKind.Jira, """{"webhookEvent": "jira:issue_created", "issue": {}}""", "issue.id")]
    [InlineData(HookKind.Servicenow, """{"result": "none"}""", "sys_id")]
    [InlineData(HookKind.Generic, "7", "object")]
    [InlineData(HookKind.Generic, "[{}, 7]", "array")]
    public void Parse_UnexpectedBodyFormat_ReturnsDescriptiveError(HookKind kind, string body, string expectedText) =>
        ParseDelivery(kind, body).Error.ShouldNotBeNull().ShouldContain(expectedText);

    [Fact]
    public void Parse_LongFingerprint_ReplacesItWithHash()
    {
        var alert = ParseDelivery(HookKind.Generic, $$"""{"id": "{{new string('x', 5000)}}", "title": "{{new string('y', 5000)}}"}""").Alerts[0];

        alert.Fingerprint.ShouldStartWith("sha256:");
        alert.Fingerprint.Length.ShouldBeLessThan(100);
        alert.Summary.Length.ShouldBe(500);
    }

    private static AlertParseResult ParseDelivery(HookKind kind, string body, string? signedAt = null) =>
        AlertParser.Parse(kind, JsonElement.Parse(body), signedAt);
}
