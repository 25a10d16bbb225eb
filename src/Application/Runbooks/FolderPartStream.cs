namespace Cavra.Actors.Application.Runbooks;

/// <summary>Reads an archive that is stored in parts, with one part in memory at a time.</summary>
internal sealed class FolderPartStream(IEnumerable<string> parts, Func<string, CancellationToken, Task<byte[]?>> loadPart) : Stream
{
    private readonly Queue<string> _parts = new(parts);
    private ReadOnlyMemory<byte> _unread;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty && _parts.TryDequeue(out var part))
            _unread = await loadPart(part, cancellationToken) ?? throw new EndOfStreamException($"The part {part} is missing.");
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // An archive reader takes some exceptions for a damaged archive, and would then skip the rest.
    public override int Read(byte[] buffer, int offset, int count) => throw new InvalidOperationException("The parts can only be read asynchronously.");

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
