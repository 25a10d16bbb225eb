using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>An SSH certificate authority that signs user certificates. Hosts trust its public key through <c>TrustedUserCAKeys</c>.</summary>
public sealed class SshAuthority : IDisposable
{
    /// <summary>The maximum size of an exported private key, in bytes.</summary>
    public const int ExportLimit = 512;

    internal const string CertificateType = "ecdsa-sha2-nistp256-cert-v01@openssh.com";
    private const int Overhead = 2048;
    private readonly ECDsa _key;
    private readonly byte[] _publicKey;

    private SshAuthority(ECDsa key) => (_key, _publicKey) = (key, SshBytes.PublicKey(key));

    /// <summary>The CA's public key in OpenSSH format: <c>TYPE BASE64</c>.</summary>
    public string PublicKey => $"{SshBytes.KeyType} {Convert.ToBase64String(_publicKey)}";

    /// <summary>Creates a CA with a new ECDSA P-256 key.</summary>
    public static SshAuthority Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Creates a CA from a private key written by <see cref="Export"/>.</summary>
    /// <exception cref="CryptographicException">The data is not a valid key.</exception>
    public static SshAuthority Import(ReadOnlySpan<byte> exported)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportPkcs8PrivateKey(exported, out _);
            return new SshAuthority(key);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Returns whether the text is a public key that this CA can certify.</summary>
    public static bool Takes(string publicKey) => SshBytes.PointOf(publicKey) is not null;

    /// <summary>Writes the private key in PKCS #8 format so that it can be stored encrypted.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Export(Span<byte> target) =>
        _key.TryExportPkcs8PrivateKey(target, out var written) ? written : throw new CryptographicException("the SSH CA key is invalid");

    /// <summary>Signs a user certificate.</summary>
    /// <param name="certificate">The identity, validity period and permissions to certify.</param>
    /// <param name="publicKey">The holder's public key, as <c>TYPE BASE64</c>.</param>
    /// <returns>The certificate as a line in OpenSSH format.</returns>
    public string Sign(SshCertificate certificate, string publicKey)
    {
        var point = SshBytes.PointOf(publicKey) ?? throw new ArgumentException("not an ECDSA P-256 key", nameof(publicKey));
        var texts = Encoding.UTF8.GetByteCount(certificate.Command + certificate.Sources + certificate.KeyId + string.Concat(certificate.Principals));
        var bytes = new SshBytes(new byte[Overhead + texts]);
        bytes.Text(CertificateType);
        bytes.Text(RandomNumberGenerator.GetBytes(32));
        bytes.Point(point);
        bytes.Long(certificate.Serial);
        // Certificate type: 1 is a user certificate and 2 is a host certificate.
        bytes.Number(1);
        bytes.Text(certificate.KeyId);
        bytes.Text(Packed(certificate.Principals.Select(Encoding.UTF8.GetBytes)));
        bytes.Long((ulong)certificate.ValidFrom.ToUnixTimeSeconds());
        bytes.Long((ulong)certificate.ValidUntil.ToUnixTimeSeconds());
        // `PROTOCOL.certkeys` requires the critical options to be sorted by name.
        bytes.Text([.. Option("force-command", certificate.Command), .. Option("source-address", certificate.Sources)]);
        bytes.Text(certificate.MayForward ? Packed(["permit-port-forwarding"u8.ToArray(), []]) : []);
        bytes.Text("");
        bytes.Text(_publicKey);
        bytes.Text(Signature(bytes.Written));
        return $"{CertificateType} {Convert.ToBase64String(bytes.Written)}";
    }

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();

    private static byte[] Option(string name, string? value) =>
        value is null ? [] : Packed([Encoding.UTF8.GetBytes(name), Packed([Encoding.UTF8.GetBytes(value)])]);

    private static byte[] Packed(IEnumerable<byte[]> parts)
    {
        var all = parts.ToList();
        var bytes = new SshBytes(new byte[all.Sum(part => part.Length + sizeof(uint))]);
        foreach (var part in all) bytes.Text(part);
        return bytes.Written.ToArray();
    }

    private byte[] Signature(ReadOnlySpan<byte> signed)
    {
        var pair = _key.SignData(signed, HashAlgorithmName.SHA256);
        var numbers = new SshBytes(stackalloc byte[SshBytes.PublicKeyLimit]);
        numbers.Integer(pair.AsSpan(0, pair.Length / 2));
        numbers.Integer(pair.AsSpan(pair.Length / 2));
        var bytes = new SshBytes(stackalloc byte[2 * SshBytes.PublicKeyLimit]);
        bytes.Text(SshBytes.KeyType);
        bytes.Text(numbers.Written);
        return bytes.Written.ToArray();
    }
}
