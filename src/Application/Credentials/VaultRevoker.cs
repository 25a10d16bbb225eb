using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Revokes the Vault leases of lost workers, if the server has a revoker token or a login.</summary>
public sealed partial class VaultRevoker(ServerVault vault, ILogger<VaultRevoker> log)
{
    /// <summary>Ends a lease and the token that it was taken with.</summary>
    /// <returns>What is known of it then; null when the host may not or Vault did not: only time ends it.</returns>
    public async Task<LeaseState?> Revoke(CredentialLease left, CancellationToken cancellationToken)
    {
        if (vault.Revoker is not { } identity) return null;
        try
        {
            return await identity.RunAsync(session => RevokeAsync(session, left, cancellationToken), cancellationToken);
        }
        catch (VaultException e)
        {
            LogNotRevoked(e.Message);
            return null;
        }
    }

    private static async Task<LeaseState> RevokeAsync(VaultSession session, CredentialLease left, CancellationToken cancellationToken)
    {
        var isProven = left.Source == CredentialSource.VaultKv
            || (left.VaultLeaseId is { } lease && await RevokeLease(session.Client, session.Token, lease, cancellationToken));
        await session.Client.RevokeAccessor(session.Token, left.VaultAccessor!, cancellationToken);
        return isProven ? LeaseState.Revoked : LeaseState.RevocationAsked;
    }

    // Returns when the lease has ended; the token's end only queues that.
    private static async Task<bool> RevokeLease(VaultClient vault, VaultToken token, string leaseId, CancellationToken cancellationToken)
    {
        try
        {
            await vault.Revoke(token, leaseId, cancellationToken);
            return true;
        }
        catch (VaultException e) when (e.Status == 403)
        {
            return false;
        }
    }

    [LoggerMessage(5413, LogLevel.Warning, "a lease that its worker left could not be revoked at Vault: {Problem}")]
    private partial void LogNotRevoked(string problem);
}
