using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// An installation's evidence keys. The first key signs, and signatures and ciphertexts from any of the keys are accepted. There are
/// several keys when servers that had separate keys were merged into one installation.
/// </summary>
public sealed class EvidenceKeyRing : IDisposable
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private readonly Lock _transitLock = new();
    private ImmutableArray<LocalEvidenceKey> _localKeys;
    private ImmutableArray<EvidencePublicKey> _transitKeys = [];
    private EvidencePublicKey? _activeTransitKey;

    /// <summary>Creates a key ring that takes ownership of the keys.</summary>
    /// <param name="localKeys">The local keys, with the signing key first.</param>
    public EvidenceKeyRing(IEnumerable<LocalEvidenceKey> localKeys) => _localKeys = [.. localKeys];

    /// <summary>
    /// The local key that encrypts. It also signs unless Vault is configured to, so use <see cref="IEvidenceSigner"/> to sign evidence.
    /// </summary>
    public LocalEvidenceKey PrimaryKey => _localKeys[0];

    /// <summary>All local keys, with the primary key first.</summary>
    public ImmutableArray<LocalEvidenceKey> LocalKeys => _localKeys;

    /// <summary>The public keys of the local keys and the Vault transit keys, with the current signing key first.</summary>
    public ImmutableArray<EvidencePublicKey> PublicKeys =>
        [.. _localKeys.Select(key => key.PublicKey).Concat(_transitKeys).Prepend(_activeTransitKey ?? PrimaryKey.PublicKey).Distinct()];

    /// <summary>Returns the public key of the Vault transit key with this ID, or null if it is unknown.</summary>
    public EvidencePublicKey? FindTransitKey(string keyId) => _transitKeys.FirstOrDefault(key => key.KeyId == keyId);

    /// <summary>Adds the public key of a Vault transit key to the trusted keys.</summary>
    /// <returns>The key, which the key ring owns.</returns>
    /// <exception cref="CryptographicException">The key is not an EC P-256 key.</exception>
    public EvidencePublicKey AddTransitKey(string pem)
    {
        var key = EvidencePublicKey.FromPem(pem);
        lock (_transitLock)
        {
            if (FindTransitKey(key.KeyId) is { } existing)
            {
                key.Dispose();
                return existing;
            }

            _transitKeys = _transitKeys.Insert(0, key);
            return key;
        }
    }

    /// <summary>Marks a transit key as the current signing key, so that it is listed first in <see cref="PublicKeys"/>.</summary>
    /// <returns>Whether the signing key changed.</returns>
    public bool MarkAsSigning(EvidencePublicKey transitKey) => Interlocked.Exchange(ref _activeTransitKey, transitKey) != transitKey;

    /// <summary>Adds a local key and takes ownership of it. A duplicate key is disposed.</summary>
    public void AddLocalKey(LocalEvidenceKey key)
    {
        if (_localKeys.Any(k => k.KeyId == key.KeyId)) key.Dispose();
        else ImmutableInterlocked.Update(ref _localKeys, keys => keys.Add(key));
    }

    /// <summary>
    /// Encrypts non-evidence data with AES-256-GCM. Every server of the installation can decrypt it, but a copy of the database alone
    /// cannot.
    /// </summary>
    /// <param name="purpose">Selects a separate derived key for each use. Decryption requires the same value.</param>
    /// <param name="associatedData">The associated data that the ciphertext is bound to.</param>
    public byte[] Encrypt(string purpose, ReadOnlySpan<byte> plaintext, ReadOnlySpan<byte> associatedData = default)
    {
        var encrypted = new byte[NonceBytes + TagBytes + plaintext.Length];
        RandomNumberGenerator.Fill(encrypted.AsSpan(0, NonceBytes));
        using var cipher = new AesGcm(PrimaryKey.DeriveSymmetricKey(purpose, KeyBytes), TagBytes);
        cipher.Encrypt(encrypted.AsSpan(0, NonceBytes), plaintext, encrypted.AsSpan(NonceBytes + TagBytes), encrypted.AsSpan(NonceBytes, TagBytes),
            associatedData);
        return encrypted;
    }

    /// <summary>Decrypts data that was encrypted with any local key.</summary>
    /// <exception cref="CryptographicException">The data was modified or was encrypted by another installation.</exception>
    public byte[] Decrypt(string purpose, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> associatedData = default)
    {
        if (encrypted.Length < NonceBytes + TagBytes) throw new CryptographicException("the encrypted value is too short");
        var plaintext = new byte[encrypted.Length - NonceBytes - TagBytes];
        foreach (var key in LocalKeys)
        {
            using var cipher = new AesGcm(key.DeriveSymmetricKey(purpose, KeyBytes), TagBytes);
            try
            {
                cipher.Decrypt(
                    encrypted[..NonceBytes], encrypted[(NonceBytes + TagBytes)..], encrypted.Slice(NonceBytes, TagBytes), plaintext, associatedData);
                return plaintext;
            }
            catch (AuthenticationTagMismatchException)
            {
                // The data was not encrypted with this key, so try the next one.
            }
        }

        throw new CryptographicException("the value was not encrypted with any of this instance's keys");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var key in _localKeys) key.Dispose();
        foreach (var key in _transitKeys) key.Dispose();
    }
}
