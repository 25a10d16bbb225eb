using System.IO.Compression;
using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Reads and hashes a ZIP member. It stops shortly after the signed length, so a ZIP bomb is never fully decompressed.</summary>
internal sealed class BoundedHashingReadStream(ZipArchiveEntry entry, long expectedLength, int maxExtraBytes = 1) : Stream
{
    private readonly Stream _content = entry.Open();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _read;

    /// <summary>The hex SHA-256 of the bytes read so far.</summary>
    public string Hash => Convert.ToHexStringLower(_hash.GetCurrentHash());

    /// <summary>The number of bytes read so far. It exceeds the expected length if the member is too long.</summary>
    public override long Length => _read;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Position
    {
        get => _read;
        set => throw new NotSupportedException();
    }

    public override int Read(Span<byte> buffer)
    {
        var remaining = expectedLength + maxExtraBytes - _read;
        if (remaining <= 0 || buffer.IsEmpty) return 0;
        var count = _content.Read(buffer[..(int)Math.Min(buffer.Length, remaining)]);
        _hash.AppendData(buffer[..count]);
        _read += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <summary>Reads and discards the remaining content so that it is included in the hash.</summary>
    public void ReadToEnd()
    {
        Span<byte> buffer = stackalloc byte[16 << 10];
        while (Read(buffer) > 0)
        {
            // Discard the data. Reading it updates the hash.
        }
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _content.Dispose();
            _hash.Dispose();
        }

        base.Dispose(disposing);
    }
}
