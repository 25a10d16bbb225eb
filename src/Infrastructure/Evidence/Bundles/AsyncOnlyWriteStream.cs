namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Lets <see cref="System.IO.Compression.ZipArchive"/> write to a stream that allows only asynchronous writes, such as an HTTP response.
/// A ZIP file consists of many small writes, so they are buffered and sent together. Call <see cref="CompleteAsync"/> to send the rest.
/// After the stream is disposed, it discards all writes.
/// </summary>
internal sealed class AsyncOnlyWriteStream(Stream destination) : WriteOnlyStreamBase
{
    // Small enough to keep the buffer off the large object heap.
    private const int MaxPendingBytes = 32 << 10;

    private readonly MemoryStream _pending = new();
#pragma warning disable CA2213 // The caller owns the destination.
    private Stream _destination = destination;
#pragma warning restore CA2213

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _pending.Write(buffer);
        BytesWritten += buffer.Length;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_pending.Length + buffer.Length > MaxPendingBytes) await WritePendingAsync(cancellationToken);
        if (buffer.Length > MaxPendingBytes) await _destination.WriteAsync(buffer, cancellationToken);
        else _pending.Write(buffer.Span);
        BytesWritten += buffer.Length;
    }

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Writes the buffered bytes to the destination.</summary>
    public Task CompleteAsync(CancellationToken cancellationToken) => WritePendingAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        _destination = Null;
        base.Dispose(disposing);
    }

    private async Task WritePendingAsync(CancellationToken cancellationToken)
    {
        if (_pending.Length == 0) return;
        await _destination.WriteAsync(_pending.GetBuffer().AsMemory(0, (int)_pending.Length), cancellationToken);
        _pending.SetLength(0);
    }
}
