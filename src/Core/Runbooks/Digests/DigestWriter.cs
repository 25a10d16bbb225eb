using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>
/// Writes values to a SHA-256 hash with an unambiguous encoding. Each value is prefixed with a type tag and, if its size varies, its
/// length, so different sequences never produce the same bytes.
/// </summary>
internal sealed class DigestWriter : IDisposable
{
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public DigestWriter(string version) => Text(version);

    public DigestWriter Text(string? value)
    {
        if (value is null)
            return Header('0', 0);
        var bytes = Strict.GetBytes(value);
        Header('t', bytes.Length);
        _hash.AppendData(bytes);
        return this;
    }

    public DigestWriter Number(long? value) => value is { } number ? Header('n', number) : Header('0', 0);

    public DigestWriter Flag(bool value) => Header('b', value ? 1 : 0);

    public DigestWriter Texts(IReadOnlyCollection<string> values)
    {
        Header('l', values.Count);
        foreach (var value in values)
            Text(value);
        return this;
    }

    public DigestWriter List<T>(IReadOnlyCollection<T> values, Action<T> write)
    {
        Header('l', values.Count);
        foreach (var value in values)
            write(value);
        return this;
    }

    /// <summary>Returns the digest as lowercase hex and resets the hash.</summary>
    public string Finish() => Convert.ToHexStringLower(_hash.GetHashAndReset());

    public void Dispose() => _hash.Dispose();

    private DigestWriter Header(char kind, long value)
    {
        Span<byte> header = stackalloc byte[9];
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt64BigEndian(header[1..], value);
        _hash.AppendData(header);
        return this;
    }
}
