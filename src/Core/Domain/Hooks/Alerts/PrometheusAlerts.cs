using System.Security.Cryptography;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses a group of alerts from an Alertmanager or Grafana webhook. Grafana's format extends Alertmanager's.</summary>
internal static class PrometheusAlerts
{
    internal static ReadAlerts Read(JsonElement body)
    {
        if (body.At("alerts") is not { ValueKind: JsonValueKind.Array } alerts)
            return ReadAlerts.Wrong("alerts: must be an array in Alertmanager's webhook format");
        var read = ImmutableArray.CreateBuilder<Alert>(alerts.GetArrayLength());
        foreach (var alert in alerts.EnumerateArray())
        {
            var status = alert.Text("status");
            if (status is not ("firing" or "resolved"))
                return ReadAlerts.Wrong("alerts: each item must be an object with the status firing or resolved");
            read.Add(Alert.Of(
                alert, status == "firing" ? AlertStatus.Firing : AlertStatus.Resolved,
                alert.Text("fingerprint") ?? HashOfLabels(alert), alert.Text("startsAt"), new(
                    alert.Text("annotations", "summary") ?? alert.Text("annotations", "description") ?? alert.Text("labels", "alertname"),
                    alert.Text("labels", "severity"), alert.Text("generatorURL"), alert.Object("labels"), alert.Object("annotations"))));
        }

        return new(read.DrainToImmutable());
    }

    // Old versions send no fingerprint, so identify the alert by its labels.
    private static string HashOfLabels(JsonElement alert)
    {
        var labels = alert.At("labels") is { ValueKind: JsonValueKind.Object } found
            ? found.EnumerateObject().OrderBy(l => l.Name, StringComparer.Ordinal).Select(l => l.Name + "=" + l.Value.GetRawText())
            : [];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', labels))))[..32];
    }
}
