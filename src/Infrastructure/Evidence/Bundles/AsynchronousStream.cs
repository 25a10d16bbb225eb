namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Lets <see cref="System.IO.Compression.ZipArchive"/> write to a stream that allows only asynchronous writes, such as an HTTP response.
/// Headers written synchronously are buffered and sent with the next asynchronous write.
/// </summary>
internal sealed class AsynchronousStream(Stream to) : WritingStream
{
    private readonly MemoryStream _waiting = new();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _waiting.Write(buffer);
        Written += buffer.Length;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await SendAsync(cancellationToken);
        await to.WriteAsync(buffer, cancellationToken);
        Written += buffer.Length;
    }

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => SendAsync(cancellationToken);

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        if (_waiting.Length == 0) return;
        await to.WriteAsync(_waiting.GetBuffer().AsMemory(0, (int)_waiting.Length), cancellationToken);
        _waiting.SetLength(0);
    }
}
