using Cavra.Actors.Credentials;
using Cavra.Actors.Investigations;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Decides whether a step's credential leases get a <see cref="LoginSharingToken"/>.</summary>
public sealed class LoginSharingPolicy(IInvestigationStore investigations, TimeProvider time)
{
    private readonly OpenInvestigationFinder _finder = new(investigations, time);

    /// <summary>Returns whether the step belongs to an open investigation.</summary>
    public async Task<bool> CanShareLoginsAsync(CredentialPermit permit) =>
        permit is { ParentId: { } parent, Requester: not null } && (await _finder.FindOpenAsync([(permit.Tenant, parent)])).Count > 0;
}
