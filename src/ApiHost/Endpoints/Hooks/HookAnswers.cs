using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>A hook as it was saved.</summary>
/// <param name="Hook">The hook.</param>
/// <param name="Secret">Its new secret, shown this once; null when it has the one that it had.</param>
internal sealed record SavedHook(Hook Hook, string? Secret) : IVersioned
{
    long IVersioned.Version => Hook.Version;
}

/// <summary>An alert that waits for its turn.</summary>
/// <param name="Fingerprint">By which the source tells its alerts apart.</param>
/// <param name="Summary">What it is about.</param>
/// <param name="Rule">The rule that counted.</param>
/// <param name="TicketId">The ticket of its run.</param>
/// <param name="ReceivedAt">When it came.</param>
/// <param name="WaitsUntil">When it is given up.</param>
internal sealed record HeldBackAlert(
    string Fingerprint, string Summary, string? Rule, string? TicketId, DateTimeOffset ReceivedAt, DateTimeOffset WaitsUntil)
{
    internal static HeldBackAlert Of(WaitingAlert waiting) => new(
        waiting.Alert.Fingerprint, waiting.Alert.Summary, waiting.Alert.Rule, waiting.Alert.Run?.TicketId, waiting.ReceivedAt, waiting.WaitsUntil);
}

/// <summary>Alerts that wait no longer, because somebody gave them up.</summary>
/// <param name="Count">How many.</param>
internal sealed record DroppedAlerts(int Count);

/// <summary>What a delivery would do.</summary>
/// <param name="Count">Its alerts.</param>
/// <param name="Alerts">The first of them.</param>
internal sealed record HookTrial(int Count, ImmutableArray<TriedAlert> Alerts);

/// <summary>What would become of an alert.</summary>
internal sealed record TriedAlert
{
    /// <summary>By which the source tells its alerts apart.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>What the delivery says of it.</summary>
    public required AlertStatus Status { get; init; }

    /// <summary>What it is about.</summary>
    public required string Summary { get; init; }

    /// <summary>What it would lead to, if nothing of it ran before.</summary>
    public required AlertOutcome Outcome { get; init; }

    /// <summary>The rule that would count.</summary>
    public string? Rule { get; init; }

    /// <summary>Later rules that fit as well.</summary>
    public ImmutableArray<string> AlsoFits { get; init; } = [];

    /// <summary>The run's ticket.</summary>
    public string? TicketId { get; init; }

    /// <summary>The run's runbook.</summary>
    public string? RunbookId { get; init; }

    /// <summary>The run's environment profile.</summary>
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    /// <summary>The runbook's inputs.</summary>
    public ImmutableSortedDictionary<string, JsonElement> Inputs { get; init; } = ImmutableSortedDictionary<string, JsonElement>.Empty;

    /// <summary>How many approvals by people the run would need.</summary>
    public int Approvals { get; init; }

    /// <summary>Every rule, with the condition that failed.</summary>
    public ImmutableArray<RuleTrial> Rules { get; init; } = [];

    /// <summary>The stable code of a refusal.</summary>
    public string? Code { get; init; }

    /// <summary>Why, for people.</summary>
    public string? Detail { get; init; }
}
