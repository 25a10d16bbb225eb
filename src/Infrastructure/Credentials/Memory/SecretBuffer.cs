using System.Buffers;
using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Memory;

/// <summary>
/// A secret's bytes in locked native memory, zeroed when disposed. <see cref="MemoryManager{T}.Memory"/> hands them to readers without a
/// copy; none of them may keep it beyond the buffer's life. Not for use by two threads while it is written or disposed.
/// </summary>
public sealed class SecretBuffer : MemoryManager<byte>
{
    /// <summary>Most bytes of one secret: 16 KiB, a certificate chain with its key.</summary>
    public const int LargestSecret = 16 * 1024;

    private readonly nuint _mapped;
    private nint _start;

    private SecretBuffer(nint start, nuint mapped, int length) => (_start, _mapped, Length) = (start, mapped, length);

    /// <summary>Bytes in use.</summary>
    public int Length { get; private set; }

    /// <summary>Makes an empty buffer of this many zero bytes.</summary>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static SecretBuffer Create(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        var (start, mapped) = NativePages.Take(length);
        return new SecretBuffer(start, mapped, length);
    }

    /// <summary>Reads a stream to its end.</summary>
    /// <returns>Null when there is more than <paramref name="limit"/> bytes.</returns>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static async Task<SecretBuffer?> ReadToEnd(Stream stream, int limit, CancellationToken cancellationToken)
    {
        var buffer = Create(limit + 1);
        try
        {
            var filled = 0;
            while (filled <= limit && await stream.ReadAsync(buffer.Memory[filled..], cancellationToken) is var read and > 0)
                filled += read;
            if (filled > limit)
            {
                buffer.Wipe();
                return null;
            }

            buffer.Shorten(filled);
            return buffer;
        }
        catch
        {
            buffer.Wipe();
            throw;
        }
    }

    /// <summary>Keeps only the first bytes; the rest is zeroed.</summary>
    public void Shorten(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        CryptographicOperations.ZeroMemory(GetSpan()[length..]);
        Length = length;
    }

    /// <summary>Zeroes the bytes and gives the memory back. Repeats do no harm.</summary>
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
        // Native memory does not move.
    }

    /// <summary>Says how long it is, never what.</summary>
    public override string ToString() => $"{nameof(SecretBuffer)} {{ {Length} bytes }}";

    /// <inheritdoc/>
    protected override unsafe void Dispose(bool disposing)
    {
        var start = Interlocked.Exchange(ref _start, 0);
        if (start == 0)
            return;
        CryptographicOperations.ZeroMemory(new Span<byte>((void*)start, (int)_mapped));
        NativePages.Give(start, _mapped);
    }
}
