using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>The result of the check before a step.</summary>
public abstract record StepCheckResult
{
    private StepCheckResult() { }

    /// <summary>The plan and its approvals still cover the step.</summary>
    public sealed record Allowed : StepCheckResult;

    /// <summary>The result depends on facts that must be looked up. Repeat the check with <see cref="StepCheckRequest.HasLookup"/>.</summary>
    public sealed record NeedsLookup : StepCheckResult;

    /// <summary>The step can run once this quorum has approved it, together with the later steps that are listed.</summary>
    public sealed record NeedsApproval(ImmutableArray<int> Steps, string Quorum, ImmutableArray<RuleHit> Rules) : StepCheckResult
    {
        /// <summary>Adds this approval to a gate that is about to open, so that people are asked only once.</summary>
        public PlannedGate MergeInto(PlannedGate gate) =>
            QuorumExpression.CombineQuorums([QuorumExpression.Parse(gate.Quorum), QuorumExpression.Parse(Quorum)], out _) is { } quorum
                ? gate with { Quorum = quorum.Text, Rules = [.. Rules, .. gate.Rules] }
                : gate;
    }

    /// <summary>The step must not run.</summary>
    /// <param name="IsCausedByValues">Whether values from earlier steps are the cause, rather than the policy, the inventory or the time.</param>
    public sealed record Denied(PolicyDecision Decision, bool IsCausedByValues = false) : StepCheckResult;
}

/// <summary>One way in which the decision on a step is now stricter than its plan.</summary>
/// <param name="Quorum">The approvers who can still allow the step, or null if it is denied.</param>
internal sealed record StepCheckFinding(int Step, RuleHit Rule, QuorumExpression? Quorum = null)
{
    /// <summary>Whether the finding is provisional until the missing facts are looked up.</summary>
    public bool NeedsLookup { get; init; }

    /// <summary>Whether the finding comes from a condition that is not evaluated after the run's first change.</summary>
    public bool EndsAtFirstChange { get; init; }
}
