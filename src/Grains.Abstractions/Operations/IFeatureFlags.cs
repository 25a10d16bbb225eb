using Cavra.Actors.Identity;

namespace Cavra.Actors.Operations;

/// <summary>Stores the instance's feature flags durably. There is a single grain with the key <c>all</c>.</summary>
[Alias("cavra.IFeatureFlags")]
public interface IFeatureFlags : IGrainWithStringKey
{
    /// <summary>
    /// Returns whether a flag is enabled for a tenant, using the tenant's setting, then the global setting, then the configured initial
    /// value.
    /// </summary>
    [Alias("IsEnabled"), AlwaysInterleave]
    Task<bool> IsEnabledAsync(string name, TenantId tenant);

    /// <summary>Returns the effective flags for a tenant.</summary>
    [Alias("List"), AlwaysInterleave]
    Task<ImmutableArray<FeatureFlagView>> ListFlagsAsync(TenantId tenant);

    /// <summary>Sets a flag and writes an audit entry. Unknown names are refused with <c>not_found</c>.</summary>
    [Alias("Set")]
    Task<FeatureFlagReply> SetFlagAsync(Actor actor, string name, bool enabled, bool global, string reason, string? traceId);
}
