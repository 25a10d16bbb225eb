using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Ssh;

/// <summary>Writes values in SSH wire format (RFC 4251, section 5) to a caller-supplied buffer.</summary>
internal ref struct SshWireWriter(Span<byte> target)
{
    /// <summary>The maximum encoded size of an ECDSA P-256 public key, including its type, in bytes.</summary>
    internal const int MaxPublicKeyBytes = 128;

    internal const string KeyType = "ecdsa-sha2-nistp256";
    internal const string Curve = "nistp256";
    private const int PointBytes = 65;
    private readonly Span<byte> _target = target;

    /// <summary>The number of bytes written so far.</summary>
    internal int Length { get; private set; }

    internal readonly ReadOnlySpan<byte> WrittenSpan => _target[..Length];

    internal void WriteUInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(_target[Length..], value);
        Length += sizeof(uint);
    }

    internal void WriteUInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_target[Length..], value);
        Length += sizeof(ulong);
    }

    internal void WriteRaw(scoped ReadOnlySpan<byte> value)
    {
        value.CopyTo(_target[Length..]);
        Length += value.Length;
    }

    internal void WriteString(scoped ReadOnlySpan<byte> value)
    {
        WriteUInt32((uint)value.Length);
        WriteRaw(value);
    }

    internal void WriteString(string value) => WriteString(Encoding.UTF8.GetBytes(value));

    /// <summary>Writes a non-negative <c>mpint</c>. Leading zeros are removed, and one zero byte is added if the high bit is set.</summary>
    internal void WriteMpint(scoped ReadOnlySpan<byte> value)
    {
        value = value.TrimStart((byte)0);
        var isHighBitSet = value.Length > 0 && value[0] >= 0x80;
        WriteUInt32((uint)(value.Length + (isHighBitSet ? 1 : 0)));
        if (isHighBitSet) WriteRaw([0]);
        WriteRaw(value);
    }

    /// <summary>Writes a public key's curve name and point, without the key type.</summary>
    internal void WriteCurvePoint(ECPoint point)
    {
        Span<byte> bytes = stackalloc byte[PointBytes];
        // 4 marks an uncompressed point, the only form that OpenSSH accepts.
        bytes[0] = 4;
        point.X.CopyTo(bytes[1..]);
        point.Y.CopyTo(bytes[33..]);
        WriteString(Curve);
        WriteString(bytes);
    }

    /// <summary>Returns the public key blob, which an OpenSSH public key line contains in base64 after the key type.</summary>
    internal static byte[] EncodePublicKey(ECDsa key)
    {
        var writer = new SshWireWriter(stackalloc byte[MaxPublicKeyBytes]);
        writer.WriteString(KeyType);
        writer.WriteCurvePoint(key.ExportParameters(includePrivateParameters: false).Q);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Returns the curve point of an OpenSSH public key, or null if the text is not an ECDSA P-256 key.</summary>
    internal static ECPoint? ParsePublicKeyPoint(string publicKey)
    {
        Span<byte> decoded = stackalloc byte[MaxPublicKeyBytes];
        if (publicKey.Split(' ') is not [KeyType, var text, ..] || !Convert.TryFromBase64String(text, decoded, out var length) || length < PointBytes)
            return null;
        var point = new ECPoint { X = decoded[(length - 64)..(length - 32)].ToArray(), Y = decoded[(length - 32)..length].ToArray() };
        var reencoded = new SshWireWriter(stackalloc byte[MaxPublicKeyBytes]);
        reencoded.WriteString(KeyType);
        reencoded.WriteCurvePoint(point);
        return reencoded.WrittenSpan.SequenceEqual(decoded[..length]) ? point : null;
    }
}
