using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses the alert actions that Opsgenie's webhook integration sends.</summary>
internal static class OpsgenieAction
{
    internal static ReadAlerts Read(JsonElement body)
    {
        if (body.Text("action") is not { } action)
            return ReadAlerts.Wrong("action: is missing; the body must be an Opsgenie webhook payload");
        var alert = body.At("alert") ?? default;
        if (alert.Text("alertId") is not { } id) return ReadAlerts.Wrong("alert.alertId: is missing");
        var status = action switch
        {
            "Create" or "UnAcknowledge" or "Escalate" => AlertStatus.Firing,
            "Close" or "Delete" => AlertStatus.Resolved,
            _ => AlertStatus.Updated,
        };
        var labels = JsonFields.Labels(
            ("action", action), ("alias", alert.Text("alias")), ("entity", alert.Text("entity")), ("source", alert.Text("source")),
            ("priority", alert.Text("priority")), ("tiny_id", alert.Text("tinyId")));
        var texts = new AlertTexts(alert.Text("message"), alert.Text("priority"), null, labels, alert.Object("details"));
        return new([Alert.Of(alert, status, id, alert.Text("createdAt"), texts)]);
    }
}
