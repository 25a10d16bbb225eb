using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hooks;

/// <summary>The result of processing an alert.</summary>
[GenerateSerializer, Alias("cavra.alert-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<AlertOutcome>))]
public enum AlertOutcome
{
    /// <summary>A run was started.</summary>
    Started,

    /// <summary>The alert already has an active run, so no new run was started.</summary>
    Joined,

    /// <summary>The alert's run has already finished. An alert starts only one run each time it fires.</summary>
    AlreadyRan,

    /// <summary>The run was refused because of policy, invalid runbook inputs, or an active run on the same ticket.</summary>
    Refused,

    /// <summary>The alert was queued because the webhook reached its rate limit or its limit of active runs.</summary>
    HeldBack,

    /// <summary>No rule matches the alert.</summary>
    NoRule,

    /// <summary>The matching rules specify different environment profiles.</summary>
    Contradiction,

    /// <summary>The rule needs a value that the alert lacks, or its template produced an invalid value.</summary>
    Unmapped,

    /// <summary>The alert was resolved. The resolution is recorded with the alert's run, if there is one.</summary>
    Resolved,

    /// <summary>The alert was resolved, and its run was cancelled while waiting for a worker or an approval.</summary>
    Cancelled,

    /// <summary>The alert was updated in a way that does not start a run.</summary>
    Noted,
}

/// <summary>One alert in a delivery record.</summary>
[GenerateSerializer, Alias("cavra.delivered-alert"), Immutable]
public sealed record DeliveredAlert
{
    /// <summary>The identifier that the provider uses to distinguish its alerts.</summary>
    [Id(0)] public required string Fingerprint { get; init; }

    /// <summary>The alert status reported in the delivery.</summary>
    [Id(1)] public required AlertStatus Status { get; init; }

    /// <summary>A summary of the alert.</summary>
    [Id(2)] public required string Summary { get; init; }

    /// <summary>The result of processing the alert.</summary>
    [Id(3)] public required AlertOutcome Outcome { get; init; }

    /// <summary>The rule that was applied.</summary>
    [Id(4)] public string? Rule { get; init; }

    /// <summary>Later rules that also matched.</summary>
    [Id(5)] public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>The run's ticket.</summary>
    [Id(6)] public string? TicketId { get; init; }

    /// <summary>The run that the alert started or joined, or the run that blocked it.</summary>
    [Id(7)] public SessionId? SessionId { get; init; }

    /// <summary>The stable error code, if the run was refused.</summary>
    [Id(8)] public string? Code { get; init; }

    /// <summary>A human-readable explanation of the outcome.</summary>
    [Id(9)] public string? Detail { get; init; }

    /// <summary>For a queued alert, the time at which it is dropped.</summary>
    [Id(10)] public DateTimeOffset? WaitsUntil { get; init; }
}

/// <summary>The number of alerts in a delivery that had a given outcome.</summary>
[GenerateSerializer, Alias("cavra.outcome-count"), Immutable]
public sealed record OutcomeCount(AlertOutcome Outcome, int Count);

/// <summary>The record of a webhook delivery.</summary>
[GenerateSerializer, Alias("cavra.hook-delivery"), Immutable]
public sealed record HookDelivery
{
    /// <summary>The maximum number of alerts listed individually. <see cref="Counts"/> includes all alerts.</summary>
    public const int MaxListedAlerts = 100;

    /// <summary>The delivery's ID. Later deliveries have higher IDs.</summary>
    [Id(0)] public required long DeliveryId { get; init; }

    /// <summary>When the delivery was received.</summary>
    [Id(1)] public required DateTimeOffset ReceivedAt { get; init; }

    /// <summary>The sender's IP address.</summary>
    [Id(2)] public string? Ip { get; init; }

    /// <summary>Whether the delivery is a duplicate. A duplicate is not processed again and returns the original record.</summary>
    [Id(3)] public bool Repeated { get; init; }

    /// <summary>The number of alerts per outcome.</summary>
    [Id(4)] public ImmutableArray<OutcomeCount> Counts { get; init; } = [];

    /// <summary>The alerts in the delivery. Alerts that had an effect are listed first.</summary>
    [Id(5)] public ImmutableArray<DeliveredAlert> Alerts { get; init; } = [];

    /// <summary>The start of the request body, with secrets removed; null in the response to the provider.</summary>
    [Id(6)] public string? Body { get; init; }

    /// <summary>Returns a copy of the record in which a queued alert is replaced by its final outcome.</summary>
    public HookDelivery WithFinalOutcome(DeliveredAlert processed)
    {
        var counts = Counts.ToDictionary(c => c.Outcome, c => c.Count);
        if (!counts.TryGetValue(AlertOutcome.HeldBack, out var queuedCount))
            return this;
        counts[AlertOutcome.HeldBack] = queuedCount - 1;
        counts[processed.Outcome] = counts.GetValueOrDefault(processed.Outcome) + 1;
        var queuedAlert = Alerts.FirstOrDefault(a => a.Fingerprint == processed.Fingerprint && a.Outcome == AlertOutcome.HeldBack);
        return this with
        {
            Counts = [.. counts.Where(c => c.Value > 0).OrderBy(c => c.Key).Select(c => new OutcomeCount(c.Key, c.Value))],
            Alerts = queuedAlert is null ? Alerts : Alerts.Replace(queuedAlert, processed),
        };
    }
}
