using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses PagerDuty v3 webhook events. Only incident events produce an alert.</summary>
internal static class PagerdutyEvent
{
    internal static ReadAlerts Read(JsonElement body)
    {
        if (body.Text("event", "event_type") is not { } type) return ReadAlerts.Wrong("event: must be a PagerDuty v3 webhook event");
        var data = body.At("event", "data") ?? default;
        if (data.Text("type") != "incident") return new([]);
        if (data.Text("id") is not { } id) return ReadAlerts.Wrong("event.data.id: is missing");
        var status = type switch
        {
            "incident.triggered" or "incident.reopened" or "incident.unacknowledged" or "incident.escalated" => AlertStatus.Firing,
            "incident.resolved" => AlertStatus.Resolved,
            _ => AlertStatus.Updated,
        };
        var labels = JsonFields.Labels(
            ("event", type), ("service", data.Text("service", "summary")), ("urgency", data.Text("urgency")),
            ("priority", data.Text("priority", "summary")), ("number", data.Text("number")), ("incident_key", data.Text("incident_key")));
        var texts = new AlertTexts(data.Text("title"), data.Text("priority", "summary") ?? data.Text("urgency"), data.Text("html_url"), labels);
        return new([Alert.Of(data, status, id, data.Text("created_at"), texts) with { At = body.Time("event", "occurred_at") }]);
    }
}
