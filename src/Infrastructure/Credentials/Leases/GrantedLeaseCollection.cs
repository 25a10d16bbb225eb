using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Leases;

/// <summary>A credential lease that the orchestrator grants for a step execution.</summary>
/// <param name="LeaseId">The lease's ID in the lease ledger.</param>
/// <param name="TtlSeconds">The remaining lifetime, in seconds.</param>
/// <param name="Source">The store that holds the credential's value.</param>
/// <param name="Value">The value if Cavra's own store holds it; otherwise, null.</param>
public sealed record GrantedLease(string LeaseId, string CredentialId, int TtlSeconds, CredentialSource Source, SecretBuffer? Value)
{
    /// <summary>The mount path of the Vault secrets engine.</summary>
    public string? VaultMount { get; init; }

    /// <summary>The secret's path under the Vault mount, or the role name.</summary>
    public string? VaultPath { get; init; }

    /// <summary>The field to read from a Vault KV secret.</summary>
    public string? VaultField { get; init; }

    /// <summary>Commands whose leases have the same token may share an SSH login. Null if logins must not be shared.</summary>
    public string? SharingToken { get; init; }

    /// <summary>Returns only the lease ID, never the secret value.</summary>
    public override string ToString() => $"{nameof(GrantedLease)} {{ {LeaseId} }}";
}

/// <summary>The leases granted for one step execution. Disposing the collection wipes their values.</summary>
public sealed class GrantedLeaseCollection : IDisposable
{
    private ImmutableArray<GrantedLease> _items = [];

    public ImmutableArray<GrantedLease> Items => _items;

    public void Add(GrantedLease lease) => _items = _items.Add(lease);

    /// <summary>Removes a lease and returns its value, which the caller must wipe. Returns null if there is no such lease.</summary>
    public SecretBuffer? TakeValue(string credentialId)
    {
        var value = _items.FirstOrDefault(lease => lease.CredentialId == credentialId)?.Value;
        _items = _items.RemoveAll(lease => lease.CredentialId == credentialId);
        return value;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var lease in _items)
            lease.Value?.Wipe();
    }
}
