using System.Security.Cryptography;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// A growable byte buffer for secrets. It is pinned so that the garbage collector never copies it, and it is zeroed when it is resized,
/// cleared or disposed.
/// </summary>
internal sealed class PinnedByteBuffer(int capacity = 256) : IDisposable
{
    private byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacity, pinned: true);

    internal int Length { get; private set; }

    internal ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    internal PinnedByteBuffer Append(byte b)
    {
        GetWritableSpan(1)[0] = b;
        Length++;
        return this;
    }

    internal PinnedByteBuffer Append(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetWritableSpan(bytes.Length));
        Length += bytes.Length;
        return this;
    }

    /// <summary>Removes bytes from the start of the buffer and zeroes the freed space.</summary>
    internal void RemoveFromStart(int count)
    {
        Span[count..].CopyTo(_bytes);
        CryptographicOperations.ZeroMemory(_bytes.AsSpan(Length - count, count));
        Length -= count;
    }

    internal PinnedByteBuffer Clear()
    {
        CryptographicOperations.ZeroMemory(_bytes.AsSpan(0, Length));
        Length = 0;
        return this;
    }

    public void Dispose() => Clear();

    private Span<byte> GetWritableSpan(int count)
    {
        if (Length + count > _bytes.Length)
            _bytes = PinnedArrayAllocator.Resize(_bytes, Math.Max(_bytes.Length * 2, Length + count));
        return _bytes.AsSpan(Length, count);
    }
}

/// <summary>Allocates pinned arrays and zeroes the old array when one is resized.</summary>
internal static class PinnedArrayAllocator
{
    internal static T[] Allocate<T>(int length)
        where T : unmanaged => GC.AllocateArray<T>(length, pinned: true);

    internal static T[] Resize<T>(T[] array, int length)
        where T : unmanaged
    {
        var larger = Allocate<T>(length);
        array.CopyTo(larger, 0);
        Array.Clear(array);
        return larger;
    }
}
