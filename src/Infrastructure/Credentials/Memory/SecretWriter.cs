using System.Buffers;

namespace Cavra.Actors.Credentials.Memory;

/// <summary>Collects bytes that hold a secret, e.g. a JSON body, in locked memory of a fixed size.</summary>
public sealed class SecretWriter : IBufferWriter<byte>, IDisposable
{
    private readonly SecretBuffer _buffer;
    private int _written;

    /// <summary>Makes a writer.</summary>
    /// <param name="capacity">Most bytes that can be written.</param>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretWriter(int capacity) => _buffer = SecretBuffer.Create(capacity);

    /// <summary>What was written; good until the writer is disposed.</summary>
    public ReadOnlyMemory<byte> Written => _buffer.Memory[.._written];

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
            throw new InvalidOperationException("a message that contains a secret exceeds its buffer");
        return _buffer.Memory[_written..];
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public void Dispose() => _buffer.Wipe();
}
