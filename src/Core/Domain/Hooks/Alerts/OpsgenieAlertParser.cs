using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses the alert actions that Opsgenie's webhook integration sends.</summary>
internal static class OpsgenieAlertParser
{
    internal static AlertParseResult Parse(JsonElement body)
    {
        if (body.FindText("action") is not { } action)
            return AlertParseResult.FromError("action: is missing; the body must be an Opsgenie webhook payload");
        var alert = body.FindProperty("alert") ?? default;
        var id = alert.FindText("alertId");
        if (id is null) return AlertParseResult.FromError("alert.alertId: is missing");
        var status = action switch
        {
            "Create" or "UnAcknowledge" or "Escalate" => AlertStatus.Firing,
            "Close" or "Delete" => AlertStatus.Resolved,
            _ => AlertStatus.Updated,
        };
        var labels = AlertJsonExtensions.CreateLabels(
            ("action", action), ("alias", alert.FindText("alias")), ("entity", alert.FindText("entity")), ("source", alert.FindText("source")),
            ("priority", alert.FindText("priority")), ("tiny_id", alert.FindText("tinyId")));
        var details = new AlertDetails(alert.FindText("message"), alert.FindText("priority"), null, labels, alert.FindObject("details"));
        return new([Alert.FromPayload(alert, status, id, alert.FindText("createdAt"), details)]);
    }
}
