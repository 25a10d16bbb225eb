using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// A key with which an installation signs checkpoints and evidence: EC P-256, made once and never replaced by itself. Its id is the RFC 7638
/// thumbprint of its public half.
/// </summary>
public sealed class EvidenceKey : ISigningKey, IDisposable
{
    /// <summary>Most bytes of an exported key.</summary>
    public const int ExportLimit = 512;

    private readonly ECDsa _key;
    private readonly Lock _gate = new();

    private EvidenceKey(ECDsa key)
    {
        _key = key;
        PublicKey = EvidencePublicKey.Of(key);
    }

    /// <summary>The public half.</summary>
    public EvidencePublicKey PublicKey { get; }

    /// <summary>The key's id.</summary>
    public string KeyId => PublicKey.KeyId;

    /// <summary>Makes a key.</summary>
    public static EvidenceKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Reads what <see cref="Export"/> wrote.</summary>
    /// <exception cref="CryptographicException">It is no EC P-256 private key.</exception>
    public static EvidenceKey Import(ReadOnlySpan<byte> exported)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportPkcs8PrivateKey(exported, out _);
            return new EvidenceKey(key);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Reads the key that an earlier release kept in the data directory; null when there is none.</summary>
    /// <exception cref="CryptographicException">The file holds no EC P-256 private key.</exception>
    public static EvidenceKey? Load(DataDirectory data) => File.Exists(data.EvidenceKey) ? Read(data.EvidenceKey) : null;

    /// <summary>Reads a key of one's own, the same for every host of an installation.</summary>
    /// <exception cref="CryptographicException">The file holds no EC P-256 private key.</exception>
    public static EvidenceKey Read(string path) => From(File.ReadAllText(path), path);

    /// <summary>Writes the private key (PKCS#8) into memory of the caller, which is to be sealed or wiped.</summary>
    /// <returns>Its length, at most <see cref="ExportLimit"/>.</returns>
    public int Export(Span<byte> target)
    {
        lock (_gate) return _key.TryExportPkcs8PrivateKey(target, out var length) ? length : throw new ArgumentException("too short", nameof(target));
    }

    /// <summary>An ECDSA signature with SHA-256, in DER: what <c>openssl dgst -sha256 -verify</c> takes.</summary>
    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        lock (_gate) return _key.SignData(data, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <inheritdoc/>
    public ValueTask<byte[]> SignAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) => new(Sign(data.Span));

    /// <summary>
    /// A symmetric key for another purpose, the same at every host of the installation. Nothing about the signing key can be learned from it
    /// (HKDF, RFC 5869).
    /// </summary>
    internal byte[] Derive(string purpose, int length)
    {
        lock (_gate)
        {
            var secret = _key.ExportParameters(includePrivateParameters: true).D!;
            try
            {
                return HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, length, info: Encoding.UTF8.GetBytes(purpose));
            }
            finally
            {
                CryptographicOperations.ZeroMemory(secret);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _key.Dispose();
        PublicKey.Dispose();
    }

    private static EvidenceKey From(string pem, string path)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return new EvidenceKey(key);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            key.Dispose();
            throw new CryptographicException(
                $"{path} does not contain an EC P-256 private key in PEM format, so evidence cannot be signed. Restore the file from a backup, or "
                    + "move it elsewhere to generate a new key.",
                e
            );
        }
    }
}
