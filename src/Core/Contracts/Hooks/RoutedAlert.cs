using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>What a delivery says of an alert.</summary>
[GenerateSerializer, Alias("cavra.alert-status")]
[JsonConverter(typeof(SnakeCaseEnumConverter<AlertStatus>))]
public enum AlertStatus
{
    /// <summary>It needs attention.</summary>
    Firing,

    /// <summary>Something about it changed that is no reason to start anything: an acknowledgement, a comment.</summary>
    Updated,

    /// <summary>It is over.</summary>
    Resolved,
}

/// <summary>The run that a rule makes of an alert.</summary>
[GenerateSerializer, Alias("cavra.alert-run"), Immutable]
public sealed record AlertRun(
    string TicketId, string? RunbookId, EnvironmentProfile? EnvironmentProfile, ImmutableSortedDictionary<string, string> InputsJson);

/// <summary>An alert of a delivery after the hook's rules have been applied.</summary>
[GenerateSerializer, Alias("cavra.routed-alert"), Immutable]
public sealed record RoutedAlert
{
    /// <summary>By which the source tells its alerts apart.</summary>
    [Id(0)] public required string Fingerprint { get; init; }

    /// <summary>When it began, as the source writes it: the same alert that fires again later has another start.</summary>
    [Id(1)] public required string StartsAt { get; init; }

    /// <summary>What the delivery says of it.</summary>
    [Id(2)] public required AlertStatus Status { get; init; }

    /// <summary>What it is about, without secrets.</summary>
    [Id(3)] public required string Summary { get; init; }

    /// <summary>The rule that counts; null when none fits.</summary>
    [Id(4)] public string? Rule { get; init; }

    /// <summary>Later rules that fit as well.</summary>
    [Id(5)] public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>What is to be started; null when <see cref="Problem"/> says why nothing is.</summary>
    [Id(6)] public AlertRun? Run { get; init; }

    /// <summary>Why the rules make no run of it.</summary>
    [Id(7)] public AlertOutcome? Problem { get; init; }

    /// <summary>The problem in words.</summary>
    [Id(8)] public string? Detail { get; init; }

    /// <summary>What happens to its run when it is resolved.</summary>
    [Id(9)] public OnResolved OnResolved { get; init; }

    /// <summary>When the source says that this happened; null for sources that do not say it.</summary>
    [Id(10)] public DateTimeOffset? At { get; init; }
}

/// <summary>A delivery that was checked, read and routed.</summary>
[GenerateSerializer, Alias("cavra.received-alerts"), Immutable]
public sealed record ReceivedAlerts
{
    /// <summary>The hook as an actor.</summary>
    [Id(0)] public required Actor Actor { get; init; }

    /// <summary>The hook's name.</summary>
    [Id(1)] public required string HookName { get; init; }

    /// <summary>The alerts.</summary>
    [Id(2)] public required ImmutableArray<RoutedAlert> Alerts { get; init; }

    /// <summary>Most runs started within a minute.</summary>
    [Id(3)] public required int StartsPerMinute { get; init; }

    /// <summary>Most live runs.</summary>
    [Id(4)] public required int LiveRuns { get; init; }

    /// <summary>What is equal in a repeated delivery and in no other; null when the source has nothing of the kind.</summary>
    [Id(5)] public string? DeliveryKey { get; init; }

    /// <summary>The beginning of the body, without secrets.</summary>
    [Id(6)] public required string Body { get; init; }

    /// <summary>The W3C trace id of the delivery.</summary>
    [Id(7)] public string? TraceId { get; init; }

    /// <summary>Its span, as W3C <c>traceparent</c>.</summary>
    [Id(8)] public string? Traceparent { get; init; }

    /// <summary>The system whose records the alerts' fingerprints are; null for sources without records.</summary>
    [Id(9)] public string? System { get; init; }

    /// <summary>Whether the source names an alert again and again while it lasts, so that its silence means something.</summary>
    [Id(10)] public bool Repeats { get; init; }
}
