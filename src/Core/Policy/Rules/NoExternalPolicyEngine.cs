namespace Cavra.Actors.Policy.Rules;

/// <summary>States that no external engine is configured, so that a missing registration cannot be mistaken for that choice.</summary>
public sealed class NoExternalPolicyEngine : IExternalPolicyEngine
{
    public bool IsConfigured => false;

    public long FailureCount => 0;

    public Task<ImmutableArray<PolicyDecision>> EvaluateAsync(ImmutableArray<PolicyQuestion> questions, CancellationToken cancellationToken) =>
        throw new InvalidOperationException("No external policy engine is configured.");
}
