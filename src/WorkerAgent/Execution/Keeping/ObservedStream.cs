namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>
/// A stream that replays an already consumed header, continues with the rest of the source, and passes every byte to an observer.
/// </summary>
internal sealed class ObservedStream(ReadOnlyMemory<byte> header, Stream rest, Action<ReadOnlySpan<byte>> observe) : Stream
{
    private long _position;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        var unread = header.Span[(int)Math.Min(_position, header.Length)..];
        var read = unread.IsEmpty ? rest.Read(buffer) : Math.Min(unread.Length, buffer.Length);
        if (!unread.IsEmpty) unread[..read].CopyTo(buffer);
        _position += read;
        observe(buffer[..read]);
        return read;
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
