using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses PagerDuty v3 webhook events. Only incident events produce an alert.</summary>
internal static class PagerDutyAlertParser
{
    internal static AlertParseResult Parse(JsonElement body)
    {
        var type = body.FindText("event", "event_type");
        if (type is null) return AlertParseResult.FromError("event: must be a PagerDuty v3 webhook event");
        var data = body.FindProperty("event", "data") ?? default;
        if (data.FindText("type") != "incident") return new([]);
        var id = data.FindText("id");
        if (id is null) return AlertParseResult.FromError("event.data.id: is missing");
        var status = type switch
        {
            "incident.triggered" or "incident.reopened" or "incident.unacknowledged" or "incident.escalated" => AlertStatus.Firing,
            "incident.resolved" => AlertStatus.Resolved,
            _ => AlertStatus.Updated,
        };
        var labels = AlertJsonExtensions.CreateLabels(
            ("event", type), ("service", data.FindText("service", "summary")), ("urgency", data.FindText("urgency")),
            ("priority", data.FindText("priority", "summary")), ("number", data.FindText("number")), ("incident_key", data.FindText("incident_key")));
        var details = new AlertDetails(
            data.FindText("title"), data.FindText("priority", "summary") ?? data.FindText("urgency"), data.FindText("html_url"), labels);
        return new([Alert.FromPayload(
            data, status, id, data.FindText("created_at"), details) with { OccurredAt = body.FindTimestamp("event", "occurred_at") }]);
    }
}
