using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>
/// An EC P-256 key that signs an installation's checkpoints and evidence. It is created once and never rotated automatically. Its ID is the
/// RFC 7638 thumbprint of the public key.
/// </summary>
public sealed class LocalEvidenceKey : ISigningKey, IDisposable
{
    /// <summary>The maximum size of an exported private key, in bytes.</summary>
    public const int MaxExportBytes = 512;

    private readonly ECDsa _key;
    private readonly Lock _lock = new();

    private LocalEvidenceKey(ECDsa key)
    {
        _key = key;
        PublicKey = EvidencePublicKey.FromEcdsa(key);
    }

    public EvidencePublicKey PublicKey { get; }

    public string KeyId => PublicKey.KeyId;

    /// <summary>Generates a new EC P-256 key.</summary>
    public static LocalEvidenceKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Creates a key from the bytes written by <see cref="ExportPrivateKey"/>.</summary>
    /// <exception cref="CryptographicException">The data is not an EC P-256 private key.</exception>
    public static LocalEvidenceKey ImportPrivateKey(ReadOnlySpan<byte> exported)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportPkcs8PrivateKey(exported, out _);
            return new LocalEvidenceKey(key);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Loads the key that earlier releases stored in the data directory. Returns null if there is none.</summary>
    /// <exception cref="CryptographicException">The file does not contain an EC P-256 private key.</exception>
    public static LocalEvidenceKey? LoadLegacyKey(DataDirectory data) =>
        File.Exists(data.LegacyEvidenceKeyFile) ? FromPemFile(data.LegacyEvidenceKeyFile) : null;

    /// <summary>Loads an operator-supplied key from a PEM file. Every server of the installation must use the same key.</summary>
    /// <exception cref="CryptographicException">The file does not contain an EC P-256 private key.</exception>
    public static LocalEvidenceKey FromPemFile(string path) => FromPem(File.ReadAllText(path), path);

    /// <summary>Writes the private key in PKCS #8 format to a buffer, which the caller must encrypt or wipe.</summary>
    /// <returns>The number of bytes written, at most <see cref="MaxExportBytes"/>.</returns>
    public int ExportPrivateKey(Span<byte> target)
    {
        lock (_lock) return _key.TryExportPkcs8PrivateKey(target, out var length) ? length : throw new ArgumentException("too short", nameof(target));
    }

    /// <summary>Returns a DER-encoded ECDSA SHA-256 signature, the format that <c>openssl dgst -sha256 -verify</c> accepts.</summary>
    public byte[] SignData(ReadOnlySpan<byte> data)
    {
        lock (_lock) return _key.SignData(data, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <inheritdoc/>
    public ValueTask<byte[]> SignAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) => new(SignData(data.Span));

    /// <summary>
    /// Derives a symmetric key for another purpose with HKDF (RFC 5869). Every server derives the same key, and it reveals nothing about
    /// the signing key.
    /// </summary>
    internal byte[] DeriveSymmetricKey(string purpose, int length)
    {
        lock (_lock)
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

    private static LocalEvidenceKey FromPem(string pem, string path)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return new LocalEvidenceKey(key);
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
