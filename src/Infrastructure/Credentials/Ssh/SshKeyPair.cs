using System.Buffers.Text;
using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>
/// A key pair for certificate-based SSH logins. The private key is kept only in locked memory, in the file format that the OpenSSH client
/// reads.
/// </summary>
public sealed class SshKeyPair : IDisposable
{
    private const int MaxKeyBytes = 1024;
    private const int BlockSize = 8;
    private readonly SecretBuffer _file;

    private SshKeyPair(string publicKey, SecretBuffer file) => (PublicKey, _file) = (publicKey, file);

    /// <summary>The public key in OpenSSH format: <c>TYPE BASE64</c>.</summary>
    public string PublicKey { get; }

    /// <summary>The contents of the private key file, in OpenSSH format.</summary>
    public ReadOnlyMemory<byte> PrivateKeyFile => _file.Memory;

    /// <summary>Generates a new ECDSA P-256 key pair.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static SshKeyPair Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var parameters = key.ExportParameters(includePrivateParameters: true);
        var publicKey = SshWireWriter.EncodePublicKey(key);
        using var plain = SecretBuffer.Create(MaxKeyBytes);
        var file = SecretBuffer.Create(MaxKeyBytes);
        try
        {
            plain.Truncate(WritePrivateKey(plain.GetSpan(), publicKey, parameters));
            file.Truncate(EncodePem(plain.GetSpan(), file.GetSpan()));
            return new SshKeyPair($"{SshWireWriter.KeyType} {Convert.ToBase64String(publicKey)}", file);
        }
        catch
        {
            file.Wipe();
            throw;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(parameters.D);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Wipe();

    // Uses the format in OpenSSH's `PROTOCOL.key`. It is the only format that embeds the public key, which the client needs to match the
    // certificate.
    private static int WritePrivateKey(Span<byte> target, ReadOnlySpan<byte> publicKey, ECParameters key)
    {
        var writer = new SshWireWriter(target);
        writer.WriteRaw("openssh-key-v1\0"u8);
        writer.WriteString("none");
        writer.WriteString("none");
        writer.WriteString("");
        writer.WriteUInt32(1);
        writer.WriteString(publicKey);
        var lengthOffset = writer.Length;
        writer.WriteUInt32(0);
        var start = writer.Length;
        // Two equal 32-bit check values, which a reader of an encrypted key uses to verify the passphrase.
        writer.WriteUInt64(0);
        writer.WriteString(SshWireWriter.KeyType);
        writer.WriteCurvePoint(key.Q);
        writer.WriteMpint(key.D);
        writer.WriteString("");
        for (byte padding = 1; (writer.Length - start) % BlockSize != 0; padding++) writer.WriteRaw([padding]);
        var section = new SshWireWriter(target[lengthOffset..]);
        section.WriteUInt32((uint)(writer.Length - start));
        return writer.Length;
    }

    private static int EncodePem(ReadOnlySpan<byte> plain, Span<byte> target)
    {
        var header = "-----BEGIN OPENSSH PRIVATE KEY-----\n"u8;
        header.CopyTo(target);
        Base64.EncodeToUtf8(plain, target[header.Length..], out _, out var written);
        var footer = "\n-----END OPENSSH PRIVATE KEY-----\n"u8;
        footer.CopyTo(target[(header.Length + written)..]);
        return header.Length + written + footer.Length;
    }
}
