using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>The alerts parsed from a webhook body, or the parse error.</summary>
/// <param name="Alerts">Empty on error, and for events that contain no alert, such as a provider's test event.</param>
/// <param name="Problem">The parse error, worded for the person who configures the provider.</param>
public sealed record ReadAlerts(ImmutableArray<Alert> Alerts, string? Problem = null)
{
    internal static ReadAlerts Wrong(string problem) => new([], problem);
}

/// <summary>
/// Parses each provider's webhook payloads into normalized alerts, without side effects. The formats follow the providers' public
/// documentation.
/// </summary>
public static class AlertReader
{
    /// <summary>Parses a webhook body in the given provider's format.</summary>
    /// <param name="body">The body. Its JSON document must outlive the alerts.</param>
    /// <param name="signedAt">The delivery's signed timestamp, used for alerts that have no start time.</param>
    public static ReadAlerts Read(HookKind kind, JsonElement body, string? signedAt = null) => kind switch
    {
        HookKind.Generic => GenericAlerts.Read(body, signedAt),
        _ when body.ValueKind != JsonValueKind.Object => ReadAlerts.Wrong("the body must be a JSON object"),
        HookKind.Alertmanager or HookKind.Grafana => PrometheusAlerts.Read(body),
        HookKind.Pagerduty => PagerdutyEvent.Read(body),
        HookKind.Opsgenie => OpsgenieAction.Read(body),
        HookKind.Jira => JiraIssue.Read(body),
        HookKind.Servicenow => ServicenowIncident.Read(body),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };
}
