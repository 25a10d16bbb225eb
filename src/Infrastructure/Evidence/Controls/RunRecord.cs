using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>A run as its bundle tells of it, once the bundle was found to be intact.</summary>
/// <param name="Manifest">What was signed.</param>
/// <param name="Events">Its events, less what steps printed.</param>
/// <param name="Policy">The member <c>policy.json</c>, with the plan; to be read while the run is looked at.</param>
public sealed record RunRecord(Manifest Manifest, IReadOnlyList<StoredEvent> Events, JsonElement Policy)
{
    /// <summary>The member <c>credentials.json</c>.</summary>
    public ImmutableArray<CredentialLease> Leases { get; init; } = [];
}
