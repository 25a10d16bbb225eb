using System.Buffers.Binary;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>The fields parsed from a signed SSH certificate.</summary>
public sealed class SignedSshCertificate
{
    private readonly byte[] _criticalOptions;

    private SignedSshCertificate(ulong serial, string authority, byte[] criticalOptions) =>
        (Serial, AuthorityPublicKey, _criticalOptions) = (serial.ToString(CultureInfo.InvariantCulture), authority, criticalOptions);

    /// <summary>The serial number, formatted as sshd logs it.</summary>
    public string Serial { get; }

    /// <summary>The public key of the signing CA, as <c>TYPE BASE64</c>.</summary>
    public string AuthorityPublicKey { get; }

    /// <summary>Parses an OpenSSH certificate line. Returns null if it is not an ECDSA certificate.</summary>
    public static SignedSshCertificate? Parse(string line)
    {
        if (line.Split(' ') is not [SshCertificateAuthority.CertificateType, var text, ..])
            return null;
        try
        {
            var rest = Convert.FromBase64String(text).AsSpan();
            // Skip the type, nonce, curve and public key.
            for (var i = 0; i < 4; i++) ReadLengthPrefixed(ref rest);
            var serial = BinaryPrimitives.ReadUInt64BigEndian(rest);
            rest = rest[(sizeof(ulong) + sizeof(uint))..];
            // Skip the key ID, the principals and the two validity timestamps.
            for (var i = 0; i < 2; i++) ReadLengthPrefixed(ref rest);
            rest = rest[(2 * sizeof(ulong))..];
            var options = ReadLengthPrefixed(ref rest).ToArray();
            for (var i = 0; i < 2; i++) ReadLengthPrefixed(ref rest);
            var key = ReadLengthPrefixed(ref rest);
            var type = key;
            return new SignedSshCertificate(
                serial, $"{Encoding.ASCII.GetString(ReadLengthPrefixed(ref type))} {Convert.ToBase64String(key)}", options);
        }
        catch (Exception error) when (error is FormatException or ArgumentOutOfRangeException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Returns whether the certificate's <c>force-command</c> option equals the command.</summary>
    public bool HasForcedCommand(string command)
    {
        var rest = _criticalOptions.AsSpan();
        while (rest.Length > 0)
        {
            var name = ReadLengthPrefixed(ref rest);
            var value = ReadLengthPrefixed(ref rest);
            if (name.SequenceEqual("force-command"u8)) return ReadLengthPrefixed(ref value).SequenceEqual(Encoding.UTF8.GetBytes(command));
        }

        return false;
    }

    private static Span<byte> ReadLengthPrefixed(ref Span<byte> rest)
    {
        var length = checked((int)BinaryPrimitives.ReadUInt32BigEndian(rest));
        var value = rest.Slice(sizeof(uint), length);
        rest = rest[(sizeof(uint) + length)..];
        return value;
    }
}
