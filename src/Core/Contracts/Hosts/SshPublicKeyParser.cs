using System.Buffers.Binary;

namespace Cavra.Actors.Hosts;

/// <summary>Parses and validates SSH public host keys (RFC 4253 section 6.6, RFC 5656, RFC 8709).</summary>
public static class SshPublicKeyParser
{
    /// <summary>The supported key types, formatted for error messages.</summary>
    public const string SupportedTypes = "ssh-ed25519, ecdsa-sha2-nistp256, ecdsa-sha2-nistp384, ecdsa-sha2-nistp521, ssh-rsa";

    // OpenSSH rejects smaller RSA keys, and no server uses larger ones.
    private const int MinRsaBits = 1024, MaxRsaBits = 16384;
    private const int MaxLength = 4096;

    /// <summary>
    /// Parses a line of the form <c>TYPE BASE64 [comment]</c>. A leading host name is allowed, as in <c>known_hosts</c> and
    /// <c>ssh-keyscan</c> output.
    /// </summary>
    /// <param name="key">The normalized key, as <c>TYPE BASE64</c>.</param>
    /// <returns>An error message, or null if the key is valid.</returns>
    public static string? Parse(string text, out string key)
    {
        key = "";
        if (text.Length > MaxLength) return $"has more than {MaxLength} characters";
        var parts = text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length > 2 && !IsSupportedKeyType(parts[0]) && IsSupportedKeyType(parts[1])) parts = parts[1..];
        if (parts.Length < 2) return "must look like 'ssh-ed25519 AAAA...'";
        if (!IsSupportedKeyType(parts[0])) return $"has an unknown key type; supported types are {SupportedTypes}";
        var bytes = new byte[MaxLength];
        if (!Convert.TryFromBase64String(parts[1], bytes, out var length))
            return "is truncated or corrupted: the key data is not valid base64";
        var blob = new SshKeyBlobReader(bytes.AsSpan(0, length));
        if (!blob.ReadField().SequenceEqual(Encoding.ASCII.GetBytes(parts[0]))) return "is corrupted: the key data does not match the key type";
        if (!IsValidKeyData(parts[0], ref blob))
            return $"is not a valid {parts[0]} key: it is truncated, corrupted, or has a size that OpenSSH rejects";
        key = parts[0] + ' ' + parts[1];
        return null;
    }

    private static bool IsSupportedKeyType(string text) => SupportedTypes.Split(", ").Contains(text, StringComparer.Ordinal);

    private static bool IsValidKeyData(string type, ref SshKeyBlobReader blob)
    {
        switch (type)
        {
            case "ssh-ed25519":
                return blob.ReadField().Length == 32 && blob.IsAtEnd;
            case "ssh-rsa":
                var exponent = blob.ReadField();
                var modulus = blob.ReadField().TrimStart((byte)0);
                return exponent.Length is > 0 and <= 8 && modulus.Length * 8 is >= MinRsaBits and <= MaxRsaBits && blob.IsAtEnd;
            default:
                var curve = type["ecdsa-sha2-".Length..];
                var coordinate = curve switch { "nistp256" => 32, "nistp384" => 48, _ => 66 };
                if (!blob.ReadField().SequenceEqual(Encoding.ASCII.GetBytes(curve))) return false;
                var point = blob.ReadField();
                // A leading byte of 4 marks an uncompressed point, the only form that SSH uses.
                return point.Length == 1 + (2 * coordinate) && point[0] == 4 && blob.IsAtEnd;
        }
    }

    /// <summary>Reads length-prefixed fields from an SSH key blob. Returns an empty field if the data is truncated.</summary>
    private ref struct SshKeyBlobReader(ReadOnlySpan<byte> data)
    {
        private ReadOnlySpan<byte> _remaining = data;

        public readonly bool IsAtEnd => _remaining.IsEmpty;

        public ReadOnlySpan<byte> ReadField()
        {
            if (_remaining.Length < 4 || BinaryPrimitives.ReadUInt32BigEndian(_remaining) is var length && length > _remaining.Length - 4)
            {
                _remaining = default;
                return default;
            }

            var field = _remaining.Slice(4, (int)length);
            _remaining = _remaining[(4 + (int)length)..];
            return field;
        }
    }
}
