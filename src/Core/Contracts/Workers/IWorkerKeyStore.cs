using Cavra.Actors.Queries;

namespace Cavra.Actors.Workers;

/// <summary>Stores which key used each join token, and which keys are refused. A key is the SHA-256 of a public key, in hex.</summary>
public interface IWorkerKeyStore
{
    /// <summary>Records a token together with its audit entry. Does nothing if the token is already recorded.</summary>
    Task RecordTokenAsync(string tokenId, AuditEntry audit, CancellationToken cancellationToken);

    /// <summary>Binds a recorded token to a key, together with the audit entry, unless it is bound already. Returns the bound key.</summary>
    Task<string?> UseTokenAsync(string tokenId, string key, AuditEntry audit, CancellationToken cancellationToken);

    /// <summary>Returns the key of the worker's latest registration, or null if it never registered.</summary>
    Task<string?> FindRegisteredKeyAsync(string workerId, CancellationToken cancellationToken);

    /// <summary>Retires the keys of the worker's latest registration, and those that joined under its name in the tenant.</summary>
    Task RetireKeysAsync(string workerId, string tenant, CancellationToken cancellationToken);

    Task<bool> IsKeyRetiredAsync(string workerId, string key, CancellationToken cancellationToken);
}
