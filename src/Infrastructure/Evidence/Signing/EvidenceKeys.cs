using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// The keys of an installation: the first one signs, and what any of them has signed or sealed counts. There are several where hosts had keys of
/// their own before they became one installation.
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

    /// <summary>Takes them over.</summary>
    /// <param name="all">The one that signs first.</param>
    public EvidenceKeys(IEnumerable<EvidenceKey> all) => _all = [.. all];

    /// <summary>The local key that seals. It also signs, unless Vault does: to sign evidence, use <see cref="IEvidenceSigner"/>.</summary>
    public EvidenceKey Signing => _all[0];

    /// <summary>All of them, the one that signs first.</summary>
    public ImmutableArray<EvidenceKey> All => _all;

    /// <summary>The public keys of the local keys and of Vault's transit keys, starting with the one that signs.</summary>
    public ImmutableArray<EvidencePublicKey> PublicKeys =>
        [.. _all.Select(key => key.PublicKey).Concat(_transit).Prepend(_signingInVault ?? Signing.PublicKey).Distinct()];

    /// <summary>Finds a public key whose private key is in Vault.</summary>
    public EvidencePublicKey? FindTransitKey(string keyId) => _transit.FirstOrDefault(key => key.KeyId == keyId);

    /// <summary>Trusts a public key whose private key is in Vault.</summary>
    /// <returns>The key, which this object owns.</returns>
    /// <exception cref="CryptographicException">It is not an EC P-256 key.</exception>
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

    /// <summary>Lists a transit key first in <see cref="PublicKeys"/>.</summary>
    /// <returns>Whether another key was first before.</returns>
    public bool MarkAsSigning(EvidencePublicKey transitKey) => Interlocked.Exchange(ref _signingInVault, transitKey) != transitKey;

    /// <summary>Takes over a key; one that is known already is disposed of.</summary>
    public void Add(EvidenceKey key)
    {
        if (_all.Any(k => k.KeyId == key.KeyId)) key.Dispose();
        else ImmutableInterlocked.Update(ref _all, known => known.Add(key));
    }

    /// <summary>
    /// Seals something for another purpose than evidence (AES-256-GCM), so that every host of the installation can open it and a copy of the database
    /// cannot.
    /// </summary>
    /// <param name="purpose">Gives each use a key of its own; the same when it is opened.</param>
    /// <param name="plain">What to seal.</param>
    /// <param name="associated">What it is bound to.</param>
    public byte[] Seal(string purpose, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> associated = default)
    {
        var whole = new byte[NonceBytes + TagBytes + plain.Length];
        RandomNumberGenerator.Fill(whole.AsSpan(0, NonceBytes));
        using var cipher = new AesGcm(Signing.Derive(purpose, KeyBytes), TagBytes);
        cipher.Encrypt(whole.AsSpan(0, NonceBytes), plain, whole.AsSpan(NonceBytes + TagBytes), whole.AsSpan(NonceBytes, TagBytes), associated);
        return whole;
    }

    /// <summary>Opens what any of the keys sealed.</summary>
    /// <exception cref="CryptographicException">Another installation's key sealed it, or it was changed.</exception>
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
                // Another one of them, perhaps.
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
