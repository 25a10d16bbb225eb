using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>The alerts parsed from a webhook body, or the parse error.</summary>
/// <param name="Alerts">Empty on error, and for events that contain no alert, such as a provider's test event.</param>
/// <param name="Error">The parse error, worded for the person who configures the provider.</param>
public sealed record AlertParseResult(ImmutableArray<Alert> Alerts, string? Error = null)
{
    internal static AlertParseResult FromError(string error) => new([], error);
}

/// <summary>
/// Parses each provider's webhook payloads into normalized alerts, without side effects. The formats follow the providers' public
/// documentation.
/// </summary>
public static class AlertParser
{
    /// <summary>Parses a webhook body in the given provider's format.</summary>
    /// <param name="body">The body. Its JSON document must outlive the alerts.</param>
    /// <param name="signedAt">The delivery's signed timestamp, used for alerts that have no start time.</param>
    public static AlertParseResult Parse(HookKind kind, JsonElement body, string? signedAt = null) => kind switch
    {
        HookKind.Generic => GenericAlertParser.Parse(body, signedAt),
        _ when body.ValueKind != JsonValueKind.Object => AlertParseResult.FromError("the body must be a JSON object"),
        HookKind.Alertmanager or HookKind.Grafana => AlertmanagerAlertParser.Parse(body),
        HookKind.Pagerduty => PagerDutyAlertParser.Parse(body),
        HookKind.Opsgenie => OpsgenieAlertParser.Parse(body),
        HookKind.Jira => JiraAlertParser.Parse(body),
        HookKind.Servicenow => ServiceNowAlertParser.Parse(body),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };
}
