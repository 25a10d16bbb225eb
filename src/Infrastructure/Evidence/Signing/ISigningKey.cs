namespace Cavra.Actors.Evidence.Signing;

/// <summary>An EC P-256 key that signs evidence. The private key is in this process or in Vault.</summary>
public interface ISigningKey
{
    /// <summary>The key that verifies the signatures.</summary>
    EvidencePublicKey PublicKey { get; }

    /// <summary>Creates a DER-encoded ECDSA signature with SHA-256.</summary>
    /// <exception cref="EvidenceSigningException">The key is in Vault, and Vault did not sign.</exception>
    ValueTask<byte[]> SignAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken);
}
