using System.Security.Cryptography;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses a group of alerts from an Alertmanager or Grafana webhook. Grafana's format extends Alertmanager's.</summary>
internal static class AlertmanagerAlertParser
{
    internal static AlertParseResult Parse(JsonElement body)
    {
        if (body.FindProperty("alerts") is not { ValueKind: JsonValueKind.Array } alerts)
            return AlertParseResult.FromError("alerts: must be an array in Alertmanager's webhook format");
        var parsed = ImmutableArray.CreateBuilder<Alert>(alerts.GetArrayLength());
        foreach (var alert in alerts.EnumerateArray())
        {
            var status = alert.FindText("status");
            if (status is not ("firing" or "resolved"))
                return AlertParseResult.FromError("alerts: each item must be an object with the status firing or resolved");
            parsed.Add(Alert.FromPayload(
                alert, status == "firing" ? AlertStatus.Firing : AlertStatus.Resolved,
                alert.FindText("fingerprint") ?? ComputeLabelsHash(alert), alert.FindText("startsAt"), new(
                    alert.FindText("annotations", "summary") ?? alert.FindText("annotations", "description") ?? alert.FindText("labels", "alertname"),
                    alert.FindText("labels", "severity"), alert.FindText("generatorURL"), alert.FindObject("labels"),
                    alert.FindObject("annotations"))));
        }

        return new(parsed.DrainToImmutable());
    }

    // Old versions send no fingerprint, so identify the alert by its labels.
    private static string ComputeLabelsHash(JsonElement alert)
    {
        var labels = alert.FindProperty("labels") is { ValueKind: JsonValueKind.Object } found
            ? found.EnumerateObject().OrderBy(l => l.Name, StringComparer.Ordinal).Select(l => l.Name + "=" + l.Value.GetRawText())
            : [];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', labels))))[..32];
    }
}
