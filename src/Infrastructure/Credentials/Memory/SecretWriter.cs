using System.Buffers;

namespace Cavra.Actors.Credentials.Memory;

/// <summary>Writes bytes that contain a secret, such as a JSON body, to a fixed-size buffer in locked memory.</summary>
public sealed class SecretWriter : IBufferWriter<byte>, IDisposable
{
    private readonly SecretBuffer _buffer;
    private int _written;

    /// <summary>Creates a writer with a fixed capacity in bytes.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretWriter(int capacity) => _buffer = SecretBuffer.Create(capacity);

    /// <summary>The bytes written so far. Valid until the writer is disposed.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => _buffer.Memory[.._written];

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _buffer.Length - _written);
        _written += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer.Length - _written < Math.Max(sizeHint, 1))
            throw new InvalidOperationException("a message that contains a secret is too large for its buffer");
        return _buffer.Memory[_written..];
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public void Dispose() => _buffer.Wipe();
}
