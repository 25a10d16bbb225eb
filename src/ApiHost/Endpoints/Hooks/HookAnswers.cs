using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>A webhook after it was saved.</summary>
/// <param name="Hook">The saved webhook.</param>
/// <param name="Secret">The new secret, which is returned only once. Null if the secret is unchanged.</param>
internal sealed record SavedHook(Hook Hook, string? Secret) : IVersioned
{
    /// <summary>For each rule whose runs would wait for approval, its standing approval or how to request one.</summary>
    public ImmutableArray<GrantOffer> GrantOffers { get; init; } = [];

    long IVersioned.Version => Hook.Version;
}

/// <summary>An alert that is queued because of the webhook's limits.</summary>
/// <param name="Fingerprint">The provider's unique identifier for the alert.</param>
/// <param name="Summary">A short description of the alert.</param>
/// <param name="Rule">The name of the rule that matched.</param>
/// <param name="TicketId">The ticket ID for the alert's run.</param>
/// <param name="ReceivedAt">When the alert was received.</param>
/// <param name="WaitsUntil">When the alert is discarded if its run has not started.</param>
internal sealed record HeldBackAlert(
    string Fingerprint, string Summary, string? Rule, string? TicketId, DateTimeOffset ReceivedAt, DateTimeOffset WaitsUntil)
{
    internal static HeldBackAlert FromWaitingAlert(WaitingAlert waiting) => new(
        waiting.Alert.Fingerprint, waiting.Alert.Summary, waiting.Alert.Rule, waiting.Alert.Run?.TicketId, waiting.ReceivedAt, waiting.WaitsUntil);
}

/// <summary>The result of discarding a webhook's queued alerts.</summary>
/// <param name="Count">The number of alerts that were discarded.</param>
internal sealed record DroppedAlerts(int Count);

/// <summary>The result of testing a webhook with a recorded delivery.</summary>
/// <param name="Count">The total number of alerts in the delivery.</param>
/// <param name="Alerts">The predicted results for the first 20 alerts.</param>
internal sealed record HookTrial(int Count, ImmutableArray<TriedAlert> Alerts);

/// <summary>The predicted result for one alert in a webhook test.</summary>
internal sealed record TriedAlert
{
    /// <summary>The provider's unique identifier for the alert.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>The alert status that the delivery reports.</summary>
    public required AlertStatus Status { get; init; }

    /// <summary>A short description of the alert.</summary>
    public required string Summary { get; init; }

    /// <summary>The predicted outcome, assuming that the alert has not started a run before.</summary>
    public required AlertOutcome Outcome { get; init; }

    /// <summary>The name of the first matching rule, which is the rule that would apply.</summary>
    public string? Rule { get; init; }

    /// <summary>The names of later rules that also match.</summary>
    public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>The ticket ID that the run would use.</summary>
    public string? TicketId { get; init; }

    /// <summary>The ID of the runbook that would run.</summary>
    public string? RunbookId { get; init; }

    /// <summary>The environment profile that the run would use.</summary>
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    /// <summary>The input values that the runbook would receive.</summary>
    public ImmutableSortedDictionary<string, JsonElement> Inputs { get; init; } = ImmutableSortedDictionary<string, JsonElement>.Empty;

    /// <summary>The number of manual approvals that the run would require.</summary>
    public int Approvals { get; init; }

    /// <summary>The result of each rule, including the condition that failed to match.</summary>
    public ImmutableArray<RuleTrial> Rules { get; init; } = [];

    /// <summary>The stable error code, if the run would be refused.</summary>
    public string? Code { get; init; }

    /// <summary>A human-readable explanation of the outcome.</summary>
    public string? Detail { get; init; }
}
