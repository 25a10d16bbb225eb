using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Policy;

/// <summary>Stores the one preset that an admin of a new tenant can choose without a second admin.</summary>
public interface IInitialPresetStore
{
    /// <summary>Returns whether the tenant has no prod run, no accepted policy, and no data from a release without presets.</summary>
    Task<bool> IsTenantNewAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Saves an accepted proposal and activates it in one statement. Returns false, and saves nothing, unless the tenant is new.</summary>
    Task<bool> TryActivateAsync(PolicyProposal accepted, AuditEntry audit);
}
