using Cavra.Actors.Runbooks.Approvals;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// An organization rule that requires approval for a change, or denies it, based on the requester, hosts and time. A requirement can only
/// make a decision stricter.
/// </summary>
internal sealed record PolicyRequirement
{
    /// <summary>The prefix of the rule IDs that requirements add to decisions.</summary>
    public const string RulePrefix = "requirement.";

    /// <summary>The requirement's ID in the policy file.</summary>
    public required string Id { get; init; }

    /// <summary>The condition under which the requirement applies.</summary>
    public required RequirementCondition When { get; init; }

    /// <summary>The time zone in which the <c>now</c> fact is evaluated.</summary>
    public required TimeZoneInfo Zone { get; init; }

    /// <summary>The required approvers, or null if the requirement denies the change.</summary>
    public QuorumExpression? Approval { get; init; }

    /// <summary>The organization's explanation of the requirement.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether the requirement also applies to steps that are proven read-only.</summary>
    public bool AppliesToReadOnlySteps { get; init; }

    /// <summary>Whether the requirement denies all changes, whoever makes them on whichever target. Reads as another user pass it.</summary>
    public bool IsFreeze =>
        Approval is null && !AppliesToReadOnlySteps && When.Facts.All(fact => fact.Name is "environment" or "profile" or "now");

    /// <summary>Whether a break-glass grant for the ticket overrides the denial.</summary>
    public bool AllowsBreakGlass { get; init; }

    /// <summary>The requirement's line number in the policy file.</summary>
    public int Line { get; init; }

    /// <summary>
    /// Returns whether a decision requires approval because of a requirement. Such a step must be approved before it runs, in every
    /// approval mode.
    /// </summary>
    public static bool IsApprovalRequired(PolicyDecision decision) =>
        decision.Verdict == Verdict.RequireApproval && decision.Rules.Any(r => r.Id.StartsWith(RulePrefix, StringComparison.Ordinal));

    /// <summary>The rule ID that this requirement adds to decisions.</summary>
    public string RuleId => RulePrefix + Id;
}
