using System.Security.Cryptography;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Hosts;

/// <summary>
/// Identifies the commands that may share an SSH login. Workers treat the token as opaque text and share a login only between leases with
/// equal tokens. The token is not a secret and grants no access.
/// </summary>
/// <param name="RequesterHash">A hash of the name of the user who started the command.</param>
internal sealed record LoginSharingToken(
    TenantId Tenant, TargetEnvironment Environment, SessionId Investigation, string RequesterHash, string CredentialId, long CredentialVersion)
{
    public static LoginSharingToken ForLease(CredentialLease lease, TargetEnvironment environment, SessionId investigation, string requester) => new(
        lease.Tenant, environment, investigation, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(requester))),
        lease.CredentialId, lease.CredentialVersion);

    /// <summary>Parses a token that a worker sent back. Returns null if it is malformed.</summary>
    public static LoginSharingToken? Parse(string text) =>
        text.Split('/', 6) is [var investigation, var requester, var environment, var credential, var version, var tenant]
        && long.TryParse(investigation, NumberStyles.None, CultureInfo.InvariantCulture, out var investigationId)
        && Enum.TryParse<TargetEnvironment>(environment, out var parsedEnvironment)
        && long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var credentialVersion)
            ? new(new TenantId(tenant), parsedEnvironment, new SessionId(investigationId), requester, credential, credentialVersion)
            : null;

    public override string ToString() =>
        FormattableString.Invariant($"{Investigation.Value}/{RequesterHash}/{Environment}/{CredentialId}/{CredentialVersion}/{Tenant.Value}");
}
