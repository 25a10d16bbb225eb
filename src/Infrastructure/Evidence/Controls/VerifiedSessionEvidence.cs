using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A session's data, read from an evidence bundle that has been verified.</summary>
/// <param name="Manifest">The bundle's signed manifest.</param>
/// <param name="Events">The session's events, excluding step output.</param>
/// <param name="Policy">The contents of <c>policy.json</c>, including the plan. Valid only while the session is being evaluated.</param>
public sealed record VerifiedSessionEvidence(Manifest Manifest, IReadOnlyList<StoredEvent> Events, JsonElement Policy)
{
    /// <summary>The credential leases from <c>credentials.json</c>.</summary>
    public ImmutableArray<CredentialLease> Leases { get; init; } = [];

    /// <summary>The steps that <c>runs.csv</c> treats as reads, with their effects from <c>session.json</c>. Early releases recorded none.</summary>
    internal IReadOnlyDictionary<int, EffectAction> ReadingSteps { get; init; } = ImmutableDictionary<int, EffectAction>.Empty;
}
