namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Lets <see cref="System.IO.Compression.ZipArchive"/> write to a stream that allows only asynchronous writes, such as an HTTP response.
/// Headers written synchronously are buffered and sent with the next asynchronous write.
/// </summary>
internal sealed class AsyncOnlyWriteStream(Stream destination) : WriteOnlyStreamBase
{
    private readonly MemoryStream _pending = new();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _pending.Write(buffer);
        BytesWritten += buffer.Length;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await WritePendingAsync(cancellationToken);
        await destination.WriteAsync(buffer, cancellationToken);
        BytesWritten += buffer.Length;
    }

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => WritePendingAsync(cancellationToken);

    private async Task WritePendingAsync(CancellationToken cancellationToken)
    {
        if (_pending.Length == 0) return;
        await destination.WriteAsync(_pending.GetBuffer().AsMemory(0, (int)_pending.Length), cancellationToken);
        _pending.SetLength(0);
    }
}
