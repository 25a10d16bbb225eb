namespace Cavra.Actors.Policy.Emergencies;

/// <summary>The permission to run the steps of one plan without approval.</summary>
/// <param name="Rule">The rule that stands in for the approvals.</param>
public sealed record EmergencyGrant(RuleHit Rule)
{
    /// <summary>The numbers of the steps outside the rule's condition. They change nothing, and keep their approvals.</summary>
    public ImmutableHashSet<int> ExcludedSteps { get; init; } = [];

    /// <summary>Whether a step may run without approval.</summary>
    public bool Covers(int step) => !ExcludedSteps.Contains(step);
}
