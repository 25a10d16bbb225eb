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
    private const int Limit = 1024;
    private const int Block = 8;
    private readonly SecretBuffer _file;

    private SshKeyPair(string publicKey, SecretBuffer file) => (PublicKey, _file) = (publicKey, file);

    /// <summary>The public key in OpenSSH format: <c>TYPE BASE64</c>.</summary>
    public string PublicKey { get; }

    /// <summary>The contents of the private key file, in OpenSSH format.</summary>
    public ReadOnlyMemory<byte> PrivateFile => _file.Memory;

    /// <summary>Generates a new ECDSA P-256 key pair.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static SshKeyPair Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var parameters = key.ExportParameters(includePrivateParameters: true);
        var publicKey = SshBytes.PublicKey(key);
        using var plain = SecretBuffer.Create(Limit);
        var file = SecretBuffer.Create(Limit);
        try
        {
            plain.Shorten(Write(plain.GetSpan(), publicKey, parameters));
            file.Shorten(Armour(plain.GetSpan(), file.GetSpan()));
            return new SshKeyPair($"{SshBytes.KeyType} {Convert.ToBase64String(publicKey)}", file);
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
    private static int Write(Span<byte> target, ReadOnlySpan<byte> publicKey, ECParameters key)
    {
        var bytes = new SshBytes(target);
        bytes.Raw("openssh-key-v1\0"u8);
        bytes.Text("none");
        bytes.Text("none");
        bytes.Text("");
        bytes.Number(1);
        bytes.Text(publicKey);
        var length = bytes.Length;
        bytes.Number(0);
        var start = bytes.Length;
        // Two equal 32-bit check values, which a reader of an encrypted key uses to verify the passphrase.
        bytes.Long(0);
        bytes.Text(SshBytes.KeyType);
        bytes.Point(key.Q);
        bytes.Integer(key.D);
        bytes.Text("");
        for (byte padding = 1; (bytes.Length - start) % Block != 0; padding++) bytes.Raw([padding]);
        var section = new SshBytes(target[length..]);
        section.Number((uint)(bytes.Length - start));
        return bytes.Length;
    }

    private static int Armour(ReadOnlySpan<byte> plain, Span<byte> target)
    {
        var begin = "-----BEGIN OPENSSH PRIVATE KEY-----\n"u8;
        begin.CopyTo(target);
        Base64.EncodeToUtf8(plain, target[begin.Length..], out _, out var written);
        var end = "\n-----END OPENSSH PRIVATE KEY-----\n"u8;
        end.CopyTo(target[(begin.Length + written)..]);
        return begin.Length + written + end.Length;
    }
}
