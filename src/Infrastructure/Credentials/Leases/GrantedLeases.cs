using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Leases;

/// <summary>A lease that the orchestrator gives to a run.</summary>
/// <param name="LeaseId">Its name in the ledger.</param>
/// <param name="CredentialId">The credential.</param>
/// <param name="TtlS">Seconds from now.</param>
/// <param name="Source">Where the value is.</param>
/// <param name="Value">The value, when the orchestrator's own store has it.</param>
public sealed record GrantedLease(string LeaseId, string CredentialId, int TtlS, CredentialSource Source, SecretBuffer? Value)
{
    /// <summary>Vault: the engine's mount.</summary>
    public string? VaultMount { get; init; }

    /// <summary>Vault: path below the mount, or the role.</summary>
    public string? VaultPath { get; init; }

    /// <summary>Vault KV: the field.</summary>
    public string? VaultField { get; init; }

    /// <summary>Leaves the value out.</summary>
    public override string ToString() => $"{nameof(GrantedLease)} {{ {LeaseId} }}";
}

/// <summary>The leases of one run. Disposing wipes their values.</summary>
public sealed class GrantedLeases : IDisposable
{
    private ImmutableArray<GrantedLease> _items = [];

    /// <summary>The leases.</summary>
    public ImmutableArray<GrantedLease> Items => _items;

    /// <summary>Adds one.</summary>
    public void Add(GrantedLease lease) => _items = _items.Add(lease);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var lease in _items)
            lease.Value?.Wipe();
    }
}
