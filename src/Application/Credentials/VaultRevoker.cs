using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Revokes the Vault leases of lost workers, if the server has a revoker token or a login.</summary>
public sealed partial class VaultRevoker(ServerVaultIdentities vault, ILogger<VaultRevoker> log)
{
    /// <summary>Revokes a lease and the token that was used to obtain it.</summary>
    /// <returns>The lease's new state, or why Vault did not revoke it. Both are null if the server may not revoke leases.</returns>
    public async Task<(LeaseState? State, string? Problem)> RevokeAbandonedLeaseAsync(CredentialLease lease, CancellationToken cancellationToken)
    {
        if (vault.Revoker is not { } identity)
            return (null, null);
        try
        {
            return (await identity.CallWithTokenAsync(
                session => RevokeLeaseAndTokenAsync(session, lease, cancellationToken), cancellationToken), null);
        }
        catch (VaultException e)
        {
            LogRevocationFailed(e.Message);
            return (null, e.Message);
        }
    }

    private static async Task<LeaseState> RevokeLeaseAndTokenAsync(
        VaultSession session, CredentialLease abandoned, CancellationToken cancellationToken)
    {
        bool isConfirmed;
        try
        {
            isConfirmed = abandoned.Source == CredentialSource.VaultKv
                || (abandoned.VaultLeaseId is { } lease && await TryRevokeLeaseAsync(session.Client, session.Token, lease, cancellationToken));
        }
        catch (VaultException e) when (e.Status is 400 or 500)
        {
            // A database user that cannot be dropped must not keep the lost worker's token valid.
            await session.Client.RevokeTokenByAccessorAsync(session.Token, abandoned.VaultAccessor!, cancellationToken);
            throw;
        }

        await session.Client.RevokeTokenByAccessorAsync(session.Token, abandoned.VaultAccessor!, cancellationToken);
        return isConfirmed ? LeaseState.Revoked : LeaseState.RevocationAsked;
    }

    // Revoking the lease directly is synchronous, whereas revoking the token only queues the revocation of its leases.
    private static async Task<bool> TryRevokeLeaseAsync(VaultClient vault, VaultToken token, string leaseId, CancellationToken cancellationToken)
    {
        try
        {
            await vault.RevokeLeaseAsync(token, leaseId, cancellationToken);
            return true;
        }
        catch (VaultException e) when (e.Status == 403)
        {
            return false;
        }
    }

    [LoggerMessage(5413, LogLevel.Warning, "Failed to revoke an abandoned lease in Vault: {Problem}")]
    private partial void LogRevocationFailed(string problem);
}
