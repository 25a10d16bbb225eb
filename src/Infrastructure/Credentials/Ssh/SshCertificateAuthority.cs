using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>An SSH certificate authority that signs user certificates. Hosts trust its public key through <c>TrustedUserCAKeys</c>.</summary>
public sealed class SshCertificateAuthority : IDisposable
{
    /// <summary>The maximum size of an exported private key, in bytes.</summary>
    public const int MaxExportBytes = 512;

    internal const string CertificateType = "ecdsa-sha2-nistp256-cert-v01@openssh.com";
    private const int CertificateOverheadBytes = 2048;
    private readonly ECDsa _key;
    private readonly byte[] _publicKey;

    private SshCertificateAuthority(ECDsa key) => (_key, _publicKey) = (key, SshWireWriter.EncodePublicKey(key));

    /// <summary>The CA's public key in OpenSSH format: <c>TYPE BASE64</c>.</summary>
    public string PublicKey => $"{SshWireWriter.KeyType} {Convert.ToBase64String(_publicKey)}";

    /// <summary>Creates a CA with a new ECDSA P-256 key.</summary>
    public static SshCertificateAuthority Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Creates a CA from a private key written by <see cref="ExportPrivateKey"/>.</summary>
    /// <exception cref="CryptographicException">The data is not a valid key.</exception>
    public static SshCertificateAuthority ImportPrivateKey(ReadOnlySpan<byte> exported)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportPkcs8PrivateKey(exported, out _);
            return new SshCertificateAuthority(key);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Returns whether the text is a public key that this CA can certify.</summary>
    public static bool IsSupportedPublicKey(string publicKey) => SshWireWriter.ParsePublicKeyPoint(publicKey) is not null;

    /// <summary>Writes the private key in PKCS #8 format so that it can be stored encrypted.</summary>
    /// <returns>The number of bytes written.</returns>
    public int ExportPrivateKey(Span<byte> target) =>
        _key.TryExportPkcs8PrivateKey(target, out var written) ? written : throw new CryptographicException("the SSH CA key is invalid");

    /// <summary>Signs a user certificate.</summary>
    /// <param name="certificate">The identity, validity period and permissions to certify.</param>
    /// <param name="publicKey">The holder's public key, as <c>TYPE BASE64</c>.</param>
    /// <returns>The certificate as a line in OpenSSH format.</returns>
    public string SignCertificate(SshCertificate certificate, string publicKey)
    {
        var point = SshWireWriter.ParsePublicKeyPoint(publicKey) ?? throw new ArgumentException("not an ECDSA P-256 key", nameof(publicKey));
        var textLength = Encoding.UTF8.GetByteCount(
            certificate.ForcedCommand + certificate.SourceAddresses + certificate.KeyId + string.Concat(certificate.Principals));
        var writer = new SshWireWriter(new byte[CertificateOverheadBytes + textLength]);
        writer.WriteString(CertificateType);
        writer.WriteString(RandomNumberGenerator.GetBytes(32));
        writer.WriteCurvePoint(point);
        writer.WriteUInt64(certificate.Serial);
        // Certificate type: 1 is a user certificate and 2 is a host certificate.
        writer.WriteUInt32(1);
        writer.WriteString(certificate.KeyId);
        writer.WriteString(EncodeStrings(certificate.Principals.Select(Encoding.UTF8.GetBytes)));
        writer.WriteUInt64((ulong)certificate.ValidFrom.ToUnixTimeSeconds());
        writer.WriteUInt64((ulong)certificate.ValidUntil.ToUnixTimeSeconds());
        // `PROTOCOL.certkeys` requires the critical options to be sorted by name.
        writer.WriteString([.. EncodeCriticalOption("force-command", certificate.ForcedCommand),
            .. EncodeCriticalOption("source-address", certificate.SourceAddresses)]);
        writer.WriteString(certificate.AllowsPortForwarding ? EncodeStrings(["permit-port-forwarding"u8.ToArray(), []]) : []);
        writer.WriteString("");
        writer.WriteString(_publicKey);
        writer.WriteString(CreateSignature(writer.WrittenSpan));
        return $"{CertificateType} {Convert.ToBase64String(writer.WrittenSpan)}";
    }

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();

    private static byte[] EncodeCriticalOption(string name, string? value) =>
        value is null ? [] : EncodeStrings([Encoding.UTF8.GetBytes(name), EncodeStrings([Encoding.UTF8.GetBytes(value)])]);

    private static byte[] EncodeStrings(IEnumerable<byte[]> parts)
    {
        var all = parts.ToList();
        var writer = new SshWireWriter(new byte[all.Sum(part => part.Length + sizeof(uint))]);
        foreach (var part in all) writer.WriteString(part);
        return writer.WrittenSpan.ToArray();
    }

    private byte[] CreateSignature(ReadOnlySpan<byte> data)
    {
        var rawSignature = _key.SignData(data, HashAlgorithmName.SHA256);
        var numbers = new SshWireWriter(stackalloc byte[SshWireWriter.MaxPublicKeyBytes]);
        numbers.WriteMpint(rawSignature.AsSpan(0, rawSignature.Length / 2));
        numbers.WriteMpint(rawSignature.AsSpan(rawSignature.Length / 2));
        var writer = new SshWireWriter(stackalloc byte[2 * SshWireWriter.MaxPublicKeyBytes]);
        writer.WriteString(SshWireWriter.KeyType);
        writer.WriteString(numbers.WrittenSpan);
        return writer.WrittenSpan.ToArray();
    }
}
