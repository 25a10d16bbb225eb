using System.IO.Compression;
using System.Security.Cryptography;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Reads a member's content, hashes it on the way, and stops soon after the length that was signed: a bomb is never unpacked.</summary>
internal sealed class MemberStream(ZipArchiveEntry entry, long expected, int beyond = 1) : Stream
{
    private readonly Stream _content = entry.Open();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _read;

    /// <summary>SHA-256 (hex) of what was read.</summary>
    public string Hash => Convert.ToHexStringLower(_hash.GetCurrentHash());

    /// <summary>Bytes read; more than expected when there are more.</summary>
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
        var room = expected + beyond - _read;
        if (room <= 0 || buffer.IsEmpty) return 0;
        var count = _content.Read(buffer[..(int)Math.Min(buffer.Length, room)]);
        _hash.AppendData(buffer[..count]);
        _read += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <summary>Reads what is left.</summary>
    public void Drain()
    {
        Span<byte> buffer = stackalloc byte[16 << 10];
        while (Read(buffer) > 0)
        {
            // Only to hash it.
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
