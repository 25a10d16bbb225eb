using Cavra.Actors.Runbooks.Approvals;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>What an organisation demands of a change by who asks, where it acts and when. It makes decisions stricter, never looser.</summary>
internal sealed record Requirement
{
    /// <summary>How the ids of its rule hits begin.</summary>
    public const string RulePrefix = "requirement.";

    /// <summary>Its name in the file.</summary>
    public required string Id { get; init; }

    /// <summary>When it holds.</summary>
    public required RequirementCondition When { get; init; }

    /// <summary>The time zone of <c>now</c>.</summary>
    public required TimeZoneInfo Zone { get; init; }

    /// <summary>Who must agree; null when it denies.</summary>
    public QuorumExpression? Approval { get; init; }

    /// <summary>Why, in the organisation's words.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether it also holds for steps that are proven to only read.</summary>
    public bool Reads { get; init; }

    /// <summary>Whether a break-glass of the ticket lifts a denial.</summary>
    public bool ExceptBreakGlass { get; init; }

    /// <summary>Its line in the file.</summary>
    public int Line { get; init; }

    /// <summary>Whether one of them is a reason of a decision: people then agree before the step, in every mode.</summary>
    public static bool Asks(PolicyDecision decision) =>
        decision.Verdict == Verdict.RequireApproval && decision.Rules.Any(r => r.Id.StartsWith(RulePrefix, StringComparison.Ordinal));

    /// <summary>The id of its rule hits.</summary>
    public string RuleId => RulePrefix + Id;
}
