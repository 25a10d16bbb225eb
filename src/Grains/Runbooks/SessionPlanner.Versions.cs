using Cavra.Actors.Policy.Plans.Preparation;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Decides which policy settings a version of a runbook keeps from the time that it is saved.</summary>
internal sealed partial class SessionPlanner
{
    /// <summary>Returns <see cref="RunbookDocument.AllowsStandardProfile"/> for a runbook that is saved now.</summary>
    /// <param name="current">The stored version. Saving the same content again does not change its profile.</param>
    public async Task<bool> AllowsStandardProfileAsync(Runbook runbook, RunbookDocument? current, string registryStamp)
    {
        if (!ProfileSelector.IsProdOnly(runbook)) return false;
        if (current?.Digest == CanonicalRunbookSerializer.ComputeDigest(runbook)) return current.AllowsStandardProfile;
        await EnsureRegistriesCurrentAsync(registryStamp);
        return policy.GetForTenant(tenant).Settings.IsCriticalProfileExplicit;
    }

    /// <summary>Returns <see cref="RunbookDocument.FollowsAuthor"/> for a runbook that is saved now.</summary>
    /// <param name="current">The stored version. Saving the same content again does not change its meaning.</param>
    public async Task<bool> FollowsAuthorAsync(Runbook runbook, RunbookDocument? current, string registryStamp)
    {
        if (current?.Digest == CanonicalRunbookSerializer.ComputeDigest(runbook)) return current.FollowsAuthor;
        await EnsureRegistriesCurrentAsync(registryStamp);
        return policy.GetForTenant(tenant).Settings.FollowsAuthors;
    }
}
