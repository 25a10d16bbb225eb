using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// An installation's evidence keys. The first key signs, and signatures and ciphertexts from any of the keys are accepted. There are
/// several keys when servers that had separate keys were merged into one installation.
/// </summary>
public sealed class EvidenceKeys : IDisposable
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private readonly Lock _transitGate = new();
    private ImmutableArray<EvidenceKey> _all;
    private ImmutableArray<EvidencePublicKey> _transit = [];
    private EvidencePublicKey? _signingInVault;

    /// <summary>Creates a key ring that takes ownership of the keys.</summary>
    /// <param name="all">The local keys, with the signing key first.</param>
    public EvidenceKeys(IEnumerable<EvidenceKey> all) => _all = [.. all];

    /// <summary>
    /// The local key that encrypts. It also signs unless Vault is configured to, so use <see cref="IEvidenceSigner"/> to sign evidence.
    /// </summary>
    public EvidenceKey Signing => _all[0];

    /// <summary>All local keys, with the primary key first.</summary>
    public ImmutableArray<EvidenceKey> All => _all;

    /// <summary>The public keys of the local keys and the Vault transit keys, with the current signing key first.</summary>
    public ImmutableArray<EvidencePublicKey> PublicKeys =>
        [.. _all.Select(key => key.PublicKey).Concat(_transit).Prepend(_signingInVault ?? Signing.PublicKey).Distinct()];

    /// <summary>Returns the public key of the Vault transit key with this ID, or null if it is unknown.</summary>
    public EvidencePublicKey? FindTransitKey(string keyId) => _transit.FirstOrDefault(key => key.KeyId == keyId);

    /// <summary>Adds the public key of a Vault transit key to the trusted keys.</summary>
    /// <returns>The key, which the key ring owns.</returns>
    /// <exception cref="CryptographicException">The key is not an EC P-256 key.</exception>
    public EvidencePublicKey AddTransitKey(string pem)
    {
        var key = EvidencePublicKey.FromPem(pem);
        lock (_transitGate)
        {
            if (FindTransitKey(key.KeyId) is { } known)
            {
                key.Dispose();
                return known;
            }

            _transit = _transit.Insert(0, key);
            return key;
        }
    }

    /// <summary>Marks a transit key as the current signing key, so that it is listed first in <see cref="PublicKeys"/>.</summary>
    /// <returns>Whether the signing key changed.</returns>
    public bool MarkAsSigning(EvidencePublicKey transitKey) => Interlocked.Exchange(ref _signingInVault, transitKey) != transitKey;

    /// <summary>Adds a local key and takes ownership of it. A duplicate key is disposed.</summary>
    public void Add(EvidenceKey key)
    {
        if (_all.Any(k => k.KeyId == key.KeyId)) key.Dispose();
        else ImmutableInterlocked.Update(ref _all, known => known.Add(key));
    }

    /// <summary>
    /// Encrypts non-evidence data with AES-256-GCM. Every server of the installation can decrypt it, but a copy of the database alone
    /// cannot.
    /// </summary>
    /// <param name="purpose">Selects a separate derived key for each use. Decryption requires the same value.</param>
    /// <param name="associated">The associated data that the ciphertext is bound to.</param>
    public byte[] Seal(string purpose, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> associated = default)
    {
        var whole = new byte[NonceBytes + TagBytes + plain.Length];
        RandomNumberGenerator.Fill(whole.AsSpan(0, NonceBytes));
        using var cipher = new AesGcm(Signing.Derive(purpose, KeyBytes), TagBytes);
        cipher.Encrypt(whole.AsSpan(0, NonceBytes), plain, whole.AsSpan(NonceBytes + TagBytes), whole.AsSpan(NonceBytes, TagBytes), associated);
        return whole;
    }

    /// <summary>Decrypts data that was encrypted with any local key.</summary>
    /// <exception cref="CryptographicException">The data was modified or was encrypted by another installation.</exception>
    public byte[] Open(string purpose, ReadOnlySpan<byte> whole, ReadOnlySpan<byte> associated = default)
    {
        if (whole.Length < NonceBytes + TagBytes) throw new CryptographicException("the encrypted value is too short");
        var plain = new byte[whole.Length - NonceBytes - TagBytes];
        foreach (var key in All)
        {
            using var cipher = new AesGcm(key.Derive(purpose, KeyBytes), TagBytes);
            try
            {
                cipher.Decrypt(whole[..NonceBytes], whole[(NonceBytes + TagBytes)..], whole.Slice(NonceBytes, TagBytes), plain, associated);
                return plain;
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
        foreach (var key in _all) key.Dispose();
        foreach (var key in _transit) key.Dispose();
    }
}
