using System.Buffers;
using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Memory;

/// <summary>
/// Holds a secret in locked native memory that is zeroed on disposal. <see cref="MemoryManager{T}.Memory"/> exposes the bytes without
/// copying, so callers must not use it after disposal. Writing and disposing are not thread-safe.
/// </summary>
public sealed class SecretBuffer : MemoryManager<byte>
{
    /// <summary>The maximum size of one secret: 16 KiB, enough for a certificate chain and its key.</summary>
    public const int MaxSecretBytes = 16 * 1024;

    private readonly nuint _mappedLength;
    private nint _start;

    private SecretBuffer(nint start, nuint mappedLength, int length) => (_start, _mappedLength, Length) = (start, mappedLength, length);

    /// <summary>The number of bytes in use.</summary>
    public int Length { get; private set; }

    /// <summary>Creates a zero-filled buffer of the given length.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static SecretBuffer Create(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        var (start, mappedLength) = LockedPageAllocator.Allocate(length);
        return new SecretBuffer(start, mappedLength, length);
    }

    /// <summary>Reads a stream to its end into locked memory.</summary>
    /// <returns>The buffer, or null if the stream has more than <paramref name="maxBytes"/> bytes.</returns>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static async Task<SecretBuffer?> ReadToEndAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        var buffer = Create(maxBytes + 1);
        try
        {
            var filled = 0;
            while (filled <= maxBytes && await stream.ReadAsync(buffer.Memory[filled..], cancellationToken) is var read and > 0)
                filled += read;
            if (filled > maxBytes)
            {
                buffer.Wipe();
                return null;
            }

            buffer.Truncate(filled);
            return buffer;
        }
        catch
        {
            buffer.Wipe();
            throw;
        }
    }

    /// <summary>Truncates the buffer to the given length and zeroes the remaining bytes.</summary>
    public void Truncate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        CryptographicOperations.ZeroMemory(GetSpan()[length..]);
        Length = length;
    }

    /// <summary>Zeroes the bytes and frees the memory. Safe to call more than once.</summary>
    public void Wipe() => Dispose(disposing: true);

    /// <inheritdoc/>
    public override unsafe Span<byte> GetSpan()
    {
        ObjectDisposedException.ThrowIf(_start == 0, this);
        return new((void*)_start, Length);
    }

    /// <inheritdoc/>
    public override unsafe MemoryHandle Pin(int elementIndex = 0)
    {
        ObjectDisposedException.ThrowIf(_start == 0, this);
        return new((byte*)_start + elementIndex);
    }

    /// <inheritdoc/>
    public override void Unpin()
    {
        // Nothing to unpin: native memory does not move.
    }

    /// <summary>Returns the buffer's length, never its contents.</summary>
    public override string ToString() => $"{nameof(SecretBuffer)} {{ {Length} bytes }}";

    /// <inheritdoc/>
    protected override unsafe void Dispose(bool disposing)
    {
        var start = Interlocked.Exchange(ref _start, 0);
        if (start == 0)
            return;
        CryptographicOperations.ZeroMemory(new Span<byte>((void*)start, (int)_mappedLength));
        LockedPageAllocator.Free(start, _mappedLength);
    }
}
