using Cavra.Actors.Credentials;
using Cavra.Actors.Investigations;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Decides whether a step's credential leases get a <see cref="LoginSharingToken"/>.</summary>
public sealed class LoginSharingPolicy(IInvestigationStore investigations, IClusterFormat format, TimeProvider time)
{
    private readonly OpenInvestigationFinder _finder = new(investigations, time);

    /// <summary>Returns whether the step belongs to an open investigation and every worker and server supports shared logins.</summary>
    public async Task<bool> CanShareLoginsAsync(CredentialPermit permit) =>
        permit is { ParentId: { } parent, Requester: not null } && format.Supports(FormatFeature.SharedLogins)
        && (await _finder.FindOpenAsync([(permit.Tenant, parent)])).Count > 0;
}
