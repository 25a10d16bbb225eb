namespace Cavra.Actors.Evidence.Signing;

/// <summary>Selects the key that signs new evidence.</summary>
public interface IEvidenceSigner
{
    /// <summary>
    /// Returns the current signing key. A signed document contains its key's ID, so use one result for both the ID and the signature: the
    /// key can be rotated between two calls.
    /// </summary>
    /// <exception cref="EvidenceSigningException">The key is in Vault and is unavailable.</exception>
    ValueTask<ISigningKey> GetCurrentKeyAsync(CancellationToken cancellationToken);

    /// <summary>Adds the public keys that other servers have started to sign with to <see cref="EvidenceKeyRing"/>.</summary>
    Task ReloadPublicKeysAsync(CancellationToken cancellationToken);
}
