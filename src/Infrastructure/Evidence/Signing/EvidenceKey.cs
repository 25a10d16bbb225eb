using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// An EC P-256 key that signs an installation's checkpoints and evidence. It is created once and never rotated automatically. Its ID is the
/// RFC 7638 thumbprint of the public key.
/// </summary>
public sealed class EvidenceKey : ISigningKey, IDisposable
{
    /// <summary>The maximum size of an exported private key, in bytes.</summary>
    public const int ExportLimit = 512;

    private readonly ECDsa _key;
    private readonly Lock _gate = new();

    private EvidenceKey(ECDsa key)
    {
        _key = key;
        PublicKey = EvidencePublicKey.Of(key);
    }

    public EvidencePublicKey PublicKey { get; }

    public string KeyId => PublicKey.KeyId;

    /// <summary>Generates a new EC P-256 key.</summary>
    public static EvidenceKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Creates a key from the bytes written by <see cref="Export"/>.</summary>
    /// <exception cref="CryptographicException">The data is not an EC P-256 private key.</exception>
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

    /// <summary>Loads the key that earlier releases stored in the data directory. Returns null if there is none.</summary>
    /// <exception cref="CryptographicException">The file does not contain an EC P-256 private key.</exception>
    public static EvidenceKey? Load(DataDirectory data) => File.Exists(data.EvidenceKey) ? Read(data.EvidenceKey) : null;

    /// <summary>Loads an operator-supplied key from a PEM file. Every server of the installation must use the same key.</summary>
    /// <exception cref="CryptographicException">The file does not contain an EC P-256 private key.</exception>
    public static EvidenceKey Read(string path) => From(File.ReadAllText(path), path);

    /// <summary>Writes the private key in PKCS #8 format to a buffer, which the caller must encrypt or wipe.</summary>
    /// <returns>The number of bytes written, at most <see cref="ExportLimit"/>.</returns>
    public int Export(Span<byte> target)
    {
        lock (_gate) return _key.TryExportPkcs8PrivateKey(target, out var length) ? length : throw new ArgumentException("too short", nameof(target));
    }

    /// <summary>Returns a DER-encoded ECDSA SHA-256 signature, the format that <c>openssl dgst -sha256 -verify</c> accepts.</summary>
    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        lock (_gate) return _key.SignData(data, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <inheritdoc/>
    public ValueTask<byte[]> SignAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) => new(Sign(data.Span));

    /// <summary>
    /// Derives a symmetric key for another purpose with HKDF (RFC 5869). Every server derives the same key, and it reveals nothing about
    /// the signing key.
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
