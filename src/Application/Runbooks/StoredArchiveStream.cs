using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Reads a stored archive, with one chunk in memory at a time.</summary>
internal sealed class StoredArchiveStream(IInputFileStore files, TenantId tenant, string sha256, long size) : Stream
{
    private long _loadedBytes;
    private int _lastNumber;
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
        if (_unread.IsEmpty && _loadedBytes < size)
        {
            _unread = await files.LoadChunkAsync(tenant, sha256, ++_lastNumber, cancellationToken)
                ?? throw new EndOfStreamException($"A part of the archive {sha256} is missing.");
            _loadedBytes += _unread.Length;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // An archive reader takes some exceptions for a damaged archive, and would then skip the rest.
    public override int Read(byte[] buffer, int offset, int count) => throw new InvalidOperationException("Only asynchronous reads are possible.");

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
