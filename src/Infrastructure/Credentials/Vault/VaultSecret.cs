using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// A Vault token. The value is a string because HTTP headers are strings. Its exposure is limited by its TTL and by revoking it when the
/// step ends.
/// </summary>
/// <param name="Accessor">The accessor that identifies the token for revocation.</param>
/// <param name="RequestId">The ID of the login request in Vault's audit log.</param>
public sealed record VaultToken(string Value, string Accessor, int TtlSeconds, string RequestId)
{
    /// <summary>Returns only the accessor, never the token.</summary>
    public override string ToString() => $"{nameof(VaultToken)} {{ {Accessor} }}";
}

/// <summary>A secret read from Vault. The receiver must wipe it.</summary>
public sealed record VaultSecret(SecretBuffer Value, string RequestId)
{
    /// <summary>The username, for a secret from the database engine.</summary>
    public SecretBuffer? User { get; init; }

    /// <summary>The Vault lease ID, or empty for a static secret.</summary>
    public string LeaseId { get; init; } = "";

    /// <summary>The lease duration in seconds, or 0 for a static secret.</summary>
    public int LeaseSeconds { get; init; }

    /// <summary>Returns only the lease ID, never the secret value.</summary>
    public override string ToString() => $"{nameof(VaultSecret)} {{ {LeaseId} }}";

    /// <summary>Wipes the value and the username from memory.</summary>
    public void Wipe()
    {
        Value.Wipe();
        User?.Wipe();
    }
}
