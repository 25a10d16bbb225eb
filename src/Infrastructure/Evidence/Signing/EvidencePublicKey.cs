using System.Buffers.Text;
using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Signing;

/// <summary>A public key that verifies evidence signatures.</summary>
public sealed class EvidencePublicKey : IDisposable
{
    private const string P256Oid = "1.2.840.10045.3.1.7";
    private readonly ECDsa _key;

    private EvidencePublicKey(ECDsa key)
    {
        var parameters = key.ExportParameters(includePrivateParameters: false);
        if (parameters.Curve.Oid.Value != P256Oid) throw new CryptographicException("the key does not use the P-256 curve");
        var (x, y) = (Base64Url.EncodeToString(parameters.Q.X), Base64Url.EncodeToString(parameters.Q.Y));
        KeyId = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes($$"""{"crv":"P-256","kty":"EC","x":"{{x}}","y":"{{y}}"}""")));
        Pem = key.ExportSubjectPublicKeyInfoPem() + "\n";
        _key = key;
    }

    /// <summary>The key's ID, which is its RFC 7638 thumbprint.</summary>
    public string KeyId { get; }

    /// <summary>The key as a PEM-encoded <c>SubjectPublicKeyInfo</c>.</summary>
    public string Pem { get; }

    /// <summary>Parses a PEM-encoded public or private key. Only the public key is retained.</summary>
    /// <exception cref="CryptographicException">The key is not an EC P-256 key.</exception>
    public static EvidencePublicKey FromPem(string pem)
    {
        using var importedKey = ECDsa.Create();
        try
        {
            importedKey.ImportFromPem(pem);
        }
        catch (ArgumentException e)
        {
            throw new CryptographicException("no PEM-encoded key found", e);
        }

        return FromEcdsa(importedKey);
    }

    /// <summary>Parses all the keys in a PEM file.</summary>
    /// <exception cref="CryptographicException">The file has no keys, or a key is not an EC P-256 key.</exception>
    public static IReadOnlyList<EvidencePublicKey> ParseAllFromPem(string pem)
    {
        List<EvidencePublicKey> keys = [];
        for (var rest = pem.AsSpan(); PemEncoding.TryFind(rest, out var pemFields); rest = rest[pemFields.Location.End..])
            // Skip other PEM blocks: some tools write the curve parameters before the key.
            if (rest[pemFields.Label].EndsWith("KEY", StringComparison.Ordinal)) keys.Add(FromPem(rest[pemFields.Location].ToString()));
        return keys.Count > 0 ? keys : throw new CryptographicException("no PEM-encoded key found");
    }

    /// <summary>Returns whether a DER-encoded ECDSA SHA-256 signature is valid for this key.</summary>
    public bool VerifySignature(ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) =>
        _key.VerifyData(data, signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();

    internal static EvidencePublicKey FromEcdsa(ECDsa key)
    {
        var publicOnly = ECDsa.Create(key.ExportParameters(includePrivateParameters: false));
        try
        {
            return new EvidencePublicKey(publicOnly);
        }
        catch
        {
            publicOnly.Dispose();
            throw;
        }
    }
}
