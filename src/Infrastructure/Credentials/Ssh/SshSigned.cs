using System.Buffers.Binary;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>The fields parsed from a signed SSH certificate.</summary>
public sealed class SshSigned
{
    private readonly byte[] _options;

    private SshSigned(ulong serial, string authority, byte[] options) =>
        (Serial, Authority, _options) = (serial.ToString(CultureInfo.InvariantCulture), authority, options);

    /// <summary>The serial number, formatted as sshd logs it.</summary>
    public string Serial { get; }

    /// <summary>The public key of the signing CA, as <c>TYPE BASE64</c>.</summary>
    public string Authority { get; }

    /// <summary>Parses an OpenSSH certificate line. Returns null if it is not an ECDSA certificate.</summary>
    public static SshSigned? Read(string line)
    {
        if (line.Split(' ') is not [SshAuthority.CertificateType, var text, ..])
            return null;
        try
        {
            var rest = Convert.FromBase64String(text).AsSpan();
            // Skip the type, nonce, curve and public key.
            for (var i = 0; i < 4; i++) Take(ref rest);
            var serial = BinaryPrimitives.ReadUInt64BigEndian(rest);
            rest = rest[(sizeof(ulong) + sizeof(uint))..];
            // Skip the key ID, the principals and the two validity timestamps.
            for (var i = 0; i < 2; i++) Take(ref rest);
            rest = rest[(2 * sizeof(ulong))..];
            var options = Take(ref rest).ToArray();
            for (var i = 0; i < 2; i++) Take(ref rest);
            var key = Take(ref rest);
            var type = key;
            return new SshSigned(serial, $"{Encoding.ASCII.GetString(Take(ref type))} {Convert.ToBase64String(key)}", options);
        }
        catch (Exception error) when (error is FormatException or ArgumentOutOfRangeException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns whether the certificate's <c>force-command</c> option equals the command.</summary>
    public bool Forces(string command)
    {
        var rest = _options.AsSpan();
        while (rest.Length > 0)
        {
            var name = Take(ref rest);
            var value = Take(ref rest);
            if (name.SequenceEqual("force-command"u8)) return Take(ref value).SequenceEqual(Encoding.UTF8.GetBytes(command));
        }

        return false;
    }

    private static Span<byte> Take(ref Span<byte> rest)
    {
        var length = checked((int)BinaryPrimitives.ReadUInt32BigEndian(rest));
        var taken = rest.Slice(sizeof(uint), length);
        rest = rest[(sizeof(uint) + length)..];
        return taken;
    }
}
