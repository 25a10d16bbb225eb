using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>A token of Vault's. It is a string because HTTP headers are; bounded by its life and revoked when the step is over.</summary>
/// <param name="Value">The token.</param>
/// <param name="Accessor">Its name for those who may revoke it.</param>
/// <param name="TtlS">Seconds.</param>
/// <param name="RequestId">The login's id in Vault's audit log.</param>
public sealed record VaultToken(string Value, string Accessor, int TtlS, string RequestId)
{
    /// <summary>Leaves the token out.</summary>
    public override string ToString() => $"{nameof(VaultToken)} {{ {Accessor} }}";
}

/// <summary>A value that was read; its receiver wipes it.</summary>
public sealed record VaultSecret(SecretBuffer Value, string RequestId)
{
    /// <summary>Database engine: the user.</summary>
    public SecretBuffer? User { get; init; }

    /// <summary>Its lease; empty for a static secret.</summary>
    public string LeaseId { get; init; } = "";

    /// <summary>Seconds; 0 for a static secret.</summary>
    public int LeaseS { get; init; }

    /// <summary>Leaves the value out.</summary>
    public override string ToString() => $"{nameof(VaultSecret)} {{ {LeaseId} }}";

    /// <summary>Wipes what it holds.</summary>
    public void Wipe()
    {
        Value.Wipe();
        User?.Wipe();
    }
}
