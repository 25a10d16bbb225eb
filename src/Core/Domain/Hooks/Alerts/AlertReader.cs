using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>The alerts of a delivery, or why its body is none of its source.</summary>
/// <param name="Alerts">Empty also for events that are about no alert, such as a test from the source's settings.</param>
/// <param name="Problem">What is wrong with the body, for the person who sets the source up.</param>
public sealed record ReadAlerts(ImmutableArray<Alert> Alerts, string? Problem = null)
{
    internal static ReadAlerts Wrong(string problem) => new([], problem);
}

/// <summary>Brings each source's deliveries into one shape. Pure; the shapes are those of the sources' public documentation.</summary>
public static class AlertReader
{
    /// <summary>Reads a body.</summary>
    /// <param name="kind">Its source.</param>
    /// <param name="body">The body, whose document must outlive the alerts.</param>
    /// <param name="signedAt">The signed time of the delivery, for sources whose alerts may have no start of their own.</param>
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
