using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A session's data, read from an evidence bundle that has been verified.</summary>
/// <param name="Manifest">The bundle's signed manifest.</param>
/// <param name="Events">The session's events, excluding step output.</param>
/// <param name="Policy">The contents of <c>policy.json</c>, including the plan. Valid only while the session is being evaluated.</param>
public sealed record VerifiedSessionEvidence(Manifest Manifest, IReadOnlyList<StoredEvent> Events, JsonElement Policy)
{
    /// <summary>The credential leases from <c>credentials.json</c>.</summary>
    public ImmutableArray<CredentialLease> Leases { get; init; } = [];
}
