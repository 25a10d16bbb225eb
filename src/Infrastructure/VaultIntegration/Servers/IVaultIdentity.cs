using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Servers;

/// <summary>A server's long-lived access to Vault: a token file or a login.</summary>
public interface IVaultIdentity : IDisposable
{
    /// <summary>
    /// Makes a call with a current token. If Vault rejects a token obtained by login, retries the call once with a new token.
    /// </summary>
    /// <exception cref="VaultException">No token is available, or the call failed.</exception>
    Task<T> CallWithTokenAsync<T>(Func<VaultSession, Task<T>> call, CancellationToken cancellationToken);

    /// <summary>Renews or replaces the token if that is due. Not safe for concurrent calls.</summary>
    /// <returns>A problem that the operator must know about, or null.</returns>
    Task<string?> RenewTokenIfDueAsync(CancellationToken cancellationToken);

    /// <summary>Revokes the token if this process created it.</summary>
    /// <exception cref="VaultException">Vault did not revoke it.</exception>
    Task LogOutAsync(CancellationToken cancellationToken);
}
