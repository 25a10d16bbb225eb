using System.IO.Compression;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Supplies the JSON of a large plan as a SQL parameter. The JSON can be 20 MB, so it is kept compressed, at about a twentieth of that size,
/// and decompressed while it is sent.
/// </summary>
internal sealed class LargePlanStream : Stream
{
    private readonly BrotliStream _json;
    private long _position;

    internal LargePlanStream(SessionPlan plan)
    {
        var compressed = PlanJson.CompressPlan(plan);
        Length = PlanJson.GetDecompressedSize(compressed, long.MaxValue);
        _json = new BrotliStream(new MemoryStream(compressed), CompressionMode.Decompress);
    }

    public override bool CanRead => true;

    // Npgsql uses the length only if the stream claims to be seekable. Otherwise, it copies the whole stream into memory. It never seeks.
    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length { get; }

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        var count = _json.Read(buffer);
        _position += count;
        return count;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) _json.Dispose();
        base.Dispose(disposing);
    }
}
