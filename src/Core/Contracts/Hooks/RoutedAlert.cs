using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>The status that a delivery reports for an alert.</summary>
[GenerateSerializer, Alias("cavra.alert-status")]
[JsonConverter(typeof(SnakeCaseEnumConverter<AlertStatus>))]
public enum AlertStatus
{
    /// <summary>The alert needs attention.</summary>
    Firing,

    /// <summary>The alert changed in a way that does not start a run, such as an acknowledgement or a comment.</summary>
    Updated,

    /// <summary>The alert is resolved.</summary>
    Resolved,
}

/// <summary>The run request that a rule builds from an alert.</summary>
[GenerateSerializer, Alias("cavra.alert-run"), Immutable]
public sealed record AlertRun(
    string TicketId, string? RunbookId, EnvironmentProfile? EnvironmentProfile, ImmutableSortedDictionary<string, string> InputsJson);

/// <summary>An alert after the webhook's rules have been applied.</summary>
[GenerateSerializer, Alias("cavra.routed-alert"), Immutable]
public sealed record RoutedAlert
{
    /// <summary>The identifier that the provider uses to distinguish its alerts.</summary>
    [Id(0)] public required string Fingerprint { get; init; }

    /// <summary>The alert's start time in the provider's format. An alert that fires again has a new start time.</summary>
    [Id(1)] public required string StartsAt { get; init; }

    /// <summary>The alert status reported in the delivery.</summary>
    [Id(2)] public required AlertStatus Status { get; init; }

    /// <summary>A summary of the alert, with secrets removed.</summary>
    [Id(3)] public required string Summary { get; init; }

    /// <summary>The rule that was applied; null if no rule matched.</summary>
    [Id(4)] public string? Rule { get; init; }

    /// <summary>Later rules that also matched.</summary>
    [Id(5)] public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>The run to start; null if <see cref="Problem"/> is set.</summary>
    [Id(6)] public AlertRun? Run { get; init; }

    /// <summary>The reason the rules produced no run.</summary>
    [Id(7)] public AlertOutcome? Problem { get; init; }

    /// <summary>A human-readable description of the problem.</summary>
    [Id(8)] public string? Detail { get; init; }

    /// <summary>The action to take on the run when the alert is resolved.</summary>
    [Id(9)] public OnResolved OnResolved { get; init; }

    /// <summary>The event time reported by the provider; null if the provider does not report one.</summary>
    [Id(10)] public DateTimeOffset? At { get; init; }
}

/// <summary>A webhook delivery that has been verified, parsed and routed.</summary>
[GenerateSerializer, Alias("cavra.received-alerts"), Immutable]
public sealed record ReceivedAlerts
{
    /// <summary>The identity under which the webhook starts runs.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The webhook's name.</summary>
    [Id(1)] public required string HookName { get; init; }

    /// <summary>The routed alerts.</summary>
    [Id(2)] public required ImmutableArray<RoutedAlert> Alerts { get; init; }

    /// <summary>The maximum number of runs to start per minute.</summary>
    [Id(3)] public required int StartsPerMinute { get; init; }

    /// <summary>The maximum number of active runs.</summary>
    [Id(4)] public required int LiveRuns { get; init; }

    /// <summary>The key that identifies duplicates of this delivery; null if the provider supplies none.</summary>
    [Id(5)] public string? DeliveryKey { get; init; }

    /// <summary>The start of the request body, with secrets removed.</summary>
    [Id(6)] public required string Body { get; init; }

    /// <summary>The W3C trace ID of the delivery.</summary>
    [Id(7)] public string? TraceId { get; init; }

    /// <summary>The delivery's span, as a W3C <c>traceparent</c> value.</summary>
    [Id(8)] public string? Traceparent { get; init; }

    /// <summary>The external system whose records the alert fingerprints identify; null for providers without records.</summary>
    [Id(9)] public string? System { get; init; }

    /// <summary>Whether the provider keeps resending an alert while it fires, which makes the absence of deliveries significant.</summary>
    [Id(10)] public bool Repeats { get; init; }

    /// <summary>Identifies the definition of the webhook that routed the alerts.</summary>
    [Id(330)] public string? TriggerDigest { get; init; }
}
