using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cavra.Actors.Digests;

/// <summary>
/// Writes values to a SHA-256 hash with an unambiguous encoding. Each value is prefixed with a type tag and, if its size varies, its
/// length, so different sequences never produce the same bytes.
/// </summary>
public sealed class DigestWriter : IDisposable
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public DigestWriter(string version) => WriteString(version);

    public DigestWriter WriteString(string? value)
    {
        if (value is null)
            return WriteHeader('0', 0);
        var bytes = StrictUtf8.GetBytes(value);
        WriteHeader('t', bytes.Length);
        _hash.AppendData(bytes);
        return this;
    }

    public DigestWriter WriteNumber(long? value) => value is { } number ? WriteHeader('n', number) : WriteHeader('0', 0);

    public DigestWriter WriteBoolean(bool value) => WriteHeader('b', value ? 1 : 0);

    public DigestWriter WriteStrings(IReadOnlyCollection<string> values)
    {
        WriteHeader('l', values.Count);
        foreach (var value in values)
            WriteString(value);
        return this;
    }

    public DigestWriter WriteList<T>(IReadOnlyCollection<T> values, Action<T> writeItem)
    {
        WriteHeader('l', values.Count);
        foreach (var value in values)
            writeItem(value);
        return this;
    }

    /// <summary>Returns the digest as lowercase hex and resets the hash.</summary>
    public string ComputeDigest() => Convert.ToHexStringLower(_hash.GetHashAndReset());

    public void Dispose() => _hash.Dispose();

    private DigestWriter WriteHeader(char kind, long value)
    {
        Span<byte> header = stackalloc byte[9];
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt64BigEndian(header[1..], value);
        _hash.AppendData(header);
        return this;
    }
}
