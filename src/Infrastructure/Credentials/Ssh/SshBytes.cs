using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>Writes values in SSH wire format (RFC 4251, section 5) to a caller-supplied buffer.</summary>
internal ref struct SshBytes(Span<byte> target)
{
    /// <summary>The maximum encoded size of an ECDSA P-256 public key, including its type, in bytes.</summary>
    internal const int PublicKeyLimit = 128;

    internal const string KeyType = "ecdsa-sha2-nistp256";
    internal const string Curve = "nistp256";
    private const int PointBytes = 65;
    private readonly Span<byte> _target = target;

    /// <summary>The number of bytes written so far.</summary>
    internal int Length { get; private set; }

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

    /// <summary>Writes a non-negative <c>mpint</c>. Leading zeros are removed, and one zero byte is added if the high bit is set.</summary>
    internal void Integer(scoped ReadOnlySpan<byte> value)
    {
        value = value.TrimStart((byte)0);
        var isHigh = value.Length > 0 && value[0] >= 0x80;
        Number((uint)(value.Length + (isHigh ? 1 : 0)));
        if (isHigh) Raw([0]);
        Raw(value);
    }

    /// <summary>Writes a public key's curve name and point, without the key type.</summary>
    internal void Point(ECPoint point)
    {
        Span<byte> bytes = stackalloc byte[PointBytes];
        // 4 marks an uncompressed point, the only form that OpenSSH accepts.
        bytes[0] = 4;
        point.X.CopyTo(bytes[1..]);
        point.Y.CopyTo(bytes[33..]);
        Text(Curve);
        Text(bytes);
    }

    /// <summary>Returns the public key blob, which an OpenSSH public key line contains in base64 after the key type.</summary>
    internal static byte[] PublicKey(ECDsa key)
    {
        var bytes = new SshBytes(stackalloc byte[PublicKeyLimit]);
        bytes.Text(KeyType);
        bytes.Point(key.ExportParameters(includePrivateParameters: false).Q);
        return bytes.Written.ToArray();
    }

    /// <summary>Returns the curve point of an OpenSSH public key, or null if the text is not an ECDSA P-256 key.</summary>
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
