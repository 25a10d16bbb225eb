using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>Writes values as the SSH protocol has them (RFC 4251, section 5), into memory that the caller gives.</summary>
internal ref struct SshBytes(Span<byte> target)
{
    /// <summary>Most bytes of an ECDSA public key on P-256, with its type.</summary>
    internal const int PublicKeyLimit = 128;

    internal const string KeyType = "ecdsa-sha2-nistp256";
    internal const string Curve = "nistp256";
    private const int PointBytes = 65;
    private readonly Span<byte> _target = target;

    /// <summary>Bytes written so far.</summary>
    internal int Length { get; private set; }

    /// <summary>What was written.</summary>
    internal readonly ReadOnlySpan<byte> Written => _target[..Length];

    internal void Number(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(_target[Length..], value);
        Length += sizeof(uint);
    }

    internal void Long(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_target[Length..], value);
        Length += sizeof(ulong);
    }

    internal void Raw(scoped ReadOnlySpan<byte> value)
    {
        value.CopyTo(_target[Length..]);
        Length += value.Length;
    }

    internal void Text(scoped ReadOnlySpan<byte> value)
    {
        Number((uint)value.Length);
        Raw(value);
    }

    internal void Text(string value) => Text(Encoding.UTF8.GetBytes(value));

    /// <summary>A positive integer: no leading zeros, and one in front of a set first bit.</summary>
    internal void Integer(scoped ReadOnlySpan<byte> value)
    {
        value = value.TrimStart((byte)0);
        var isHigh = value.Length > 0 && value[0] >= 0x80;
        Number((uint)(value.Length + (isHigh ? 1 : 0)));
        if (isHigh) Raw([0]);
        Raw(value);
    }

    /// <summary>The public key without its type.</summary>
    internal void Point(ECPoint point)
    {
        Span<byte> bytes = stackalloc byte[PointBytes];
        // Uncompressed, the only form that OpenSSH takes.
        bytes[0] = 4;
        point.X.CopyTo(bytes[1..]);
        point.Y.CopyTo(bytes[33..]);
        Text(Curve);
        Text(bytes);
    }

    /// <summary>The public key as it stands behind its type in a line of OpenSSH.</summary>
    internal static byte[] PublicKey(ECDsa key)
    {
        var bytes = new SshBytes(stackalloc byte[PublicKeyLimit]);
        bytes.Text(KeyType);
        bytes.Point(key.ExportParameters(includePrivateParameters: false).Q);
        return bytes.Written.ToArray();
    }

    /// <summary>The point of a public key, or null when the text is no such key.</summary>
    internal static ECPoint? PointOf(string publicKey)
    {
        Span<byte> read = stackalloc byte[PublicKeyLimit];
        if (publicKey.Split(' ') is not [KeyType, var text, ..] || !Convert.TryFromBase64String(text, read, out var length) || length < PointBytes)
            return null;
        var point = new ECPoint { X = read[(length - 64)..(length - 32)].ToArray(), Y = read[(length - 32)..length].ToArray() };
        var again = new SshBytes(stackalloc byte[PublicKeyLimit]);
        again.Text(KeyType);
        again.Point(point);
        return again.Written.SequenceEqual(read[..length]) ? point : null;
    }
}
