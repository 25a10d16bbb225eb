using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Revokes the Vault leases of lost workers, if the server has a revoker token or a login.</summary>
public sealed partial class VaultRevoker(ServerVault vault, ILogger<VaultRevoker> log)
{
    /// <summary>Revokes a lease and the token that was used to obtain it.</summary>
    /// <returns>The lease's new state, or why Vault did not revoke it. Both are null if the server may not revoke leases.</returns>
    public async Task<(LeaseState? State, string? Problem)> Revoke(CredentialLease left, CancellationToken cancellationToken)
    {
        if (vault.Revoker is not { } identity) return (null, null);
        try
        {
            return (await identity.RunAsync(session => RevokeAsync(session, left, cancellationToken), cancellationToken), null);
        }
        catch (VaultException e)
        {
            LogNotRevoked(e.Message);
            return (null, e.Message);
        }
    }

    private static async Task<LeaseState> RevokeAsync(VaultSession session, CredentialLease left, CancellationToken cancellationToken)
    {
        bool isProven;
        try
        {
            isProven = left.Source == CredentialSource.VaultKv
                || (left.VaultLeaseId is { } lease && await RevokeLease(session.Client, session.Token, lease, cancellationToken));
        }
        catch (VaultException e) when (e.Status is 400 or 500)
        {
            // A database user that cannot be dropped must not keep the lost worker's token valid.
            await session.Client.RevokeAccessor(session.Token, left.VaultAccessor!, cancellationToken);
            throw;
        }

        await session.Client.RevokeAccessor(session.Token, left.VaultAccessor!, cancellationToken);
        return isProven ? LeaseState.Revoked : LeaseState.RevocationAsked;
    }

    // Revoking the lease directly is synchronous, whereas revoking the token only queues the revocation of its leases.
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

    [LoggerMessage(5413, LogLevel.Warning, "Failed to revoke an abandoned lease in Vault: {Problem}")]
    private partial void LogNotRevoked(string problem);
}
