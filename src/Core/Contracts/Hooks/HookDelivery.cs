using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>What an alert led to.</summary>
[GenerateSerializer, Alias("cavra.alert-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<AlertOutcome>))]
public enum AlertOutcome
{
    /// <summary>A run was started.</summary>
    Started,

    /// <summary>Its run is live; no second one was started.</summary>
    Joined,

    /// <summary>Its run has ended; an alert starts one run for each time that it fires.</summary>
    AlreadyRan,

    /// <summary>The run was refused: by policy, by the runbook's inputs, or because the ticket has a live run.</summary>
    Refused,

    /// <summary>The hook has started, or has live, as many runs as it may: the alert waits for its turn.</summary>
    HeldBack,

    /// <summary>No rule fits.</summary>
    NoRule,

    /// <summary>Rules that fit name different environment profiles.</summary>
    Contradiction,

    /// <summary>The rule needs a value that the alert does not have, or makes a text that cannot be used.</summary>
    Unmapped,

    /// <summary>It is over; noted beside its run, if it has one.</summary>
    Resolved,

    /// <summary>It is over, and its run, which waited for a worker or an approval, was cancelled.</summary>
    Cancelled,

    /// <summary>A change that starts nothing.</summary>
    Noted,
}

/// <summary>An alert in the record of its delivery.</summary>
[GenerateSerializer, Alias("cavra.delivered-alert"), Immutable]
public sealed record DeliveredAlert
{
    /// <summary>By which the source tells its alerts apart.</summary>
    [Id(0)] public required string Fingerprint { get; init; }

    /// <summary>What the delivery said of it.</summary>
    [Id(1)] public required AlertStatus Status { get; init; }

    /// <summary>What it is about.</summary>
    [Id(2)] public required string Summary { get; init; }

    /// <summary>What it led to.</summary>
    [Id(3)] public required AlertOutcome Outcome { get; init; }

    /// <summary>The rule that counted.</summary>
    [Id(4)] public string? Rule { get; init; }

    /// <summary>Later rules that fitted as well.</summary>
    [Id(5)] public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>The run's ticket.</summary>
    [Id(6)] public string? TicketId { get; init; }

    /// <summary>The run: started, joined, or in the way.</summary>
    [Id(7)] public SessionId? SessionId { get; init; }

    /// <summary>The stable code of a refusal.</summary>
    [Id(8)] public string? Code { get; init; }

    /// <summary>Why, for people.</summary>
    [Id(9)] public string? Detail { get; init; }

    /// <summary>For an alert that waits for its turn: when it is given up.</summary>
    [Id(10)] public DateTimeOffset? WaitsUntil { get; init; }
}

/// <summary>How many alerts of a delivery had an outcome.</summary>
[GenerateSerializer, Alias("cavra.outcome-count"), Immutable]
public sealed record OutcomeCount(AlertOutcome Outcome, int Count);

/// <summary>The record of a delivery.</summary>
[GenerateSerializer, Alias("cavra.hook-delivery"), Immutable]
public sealed record HookDelivery
{
    /// <summary>Most alerts that are listed one by one; <see cref="Counts"/> has them all.</summary>
    public const int MaxListed = 100;

    /// <summary>Its number, rising.</summary>
    [Id(0)] public required long DeliveryId { get; init; }

    /// <summary>When it came.</summary>
    [Id(1)] public required DateTimeOffset ReceivedAt { get; init; }

    /// <summary>From which address it came.</summary>
    [Id(2)] public string? Ip { get; init; }

    /// <summary>Whether it came before: the record is that of the first time, and nothing was done again.</summary>
    [Id(3)] public bool Repeated { get; init; }

    /// <summary>How many alerts had which outcome.</summary>
    [Id(4)] public ImmutableArray<OutcomeCount> Counts { get; init; } = [];

    /// <summary>The alerts, those that led to something first.</summary>
    [Id(5)] public ImmutableArray<DeliveredAlert> Alerts { get; init; } = [];

    /// <summary>The beginning of the body, without secrets; null in the answer to the source.</summary>
    [Id(6)] public string? Body { get; init; }

    /// <summary>The record after one of its alerts, which waited for its turn, has led to something.</summary>
    public HookDelivery With(DeliveredAlert ended)
    {
        var counts = Counts.ToDictionary(c => c.Outcome, c => c.Count);
        if (!counts.TryGetValue(AlertOutcome.HeldBack, out var waiting)) return this;
        counts[AlertOutcome.HeldBack] = waiting - 1;
        counts[ended.Outcome] = counts.GetValueOrDefault(ended.Outcome) + 1;
        var listed = Alerts.FirstOrDefault(a => a.Fingerprint == ended.Fingerprint && a.Outcome == AlertOutcome.HeldBack);
        return this with
        {
            Counts = [.. counts.Where(c => c.Value > 0).OrderBy(c => c.Key).Select(c => new OutcomeCount(c.Key, c.Value))],
            Alerts = listed is null ? Alerts : Alerts.Replace(listed, ended),
        };
    }
}
