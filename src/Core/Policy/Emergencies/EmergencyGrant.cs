namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Permission to run the steps of one plan without approval.</summary>
/// <param name="Rule">The emergency rule that replaces the approvals.</param>
public sealed record EmergencyGrant(RuleHit Rule)
{
    /// <summary>
    /// The numbers of the steps that do not match the rule's condition. These steps are read-only and still need their usual approvals.
    /// </summary>
    public ImmutableHashSet<int> ExcludedSteps { get; init; } = [];

    /// <summary>Whether a step may run without approval.</summary>
    public bool CoversStep(int step) => !ExcludedSteps.Contains(step);
}
