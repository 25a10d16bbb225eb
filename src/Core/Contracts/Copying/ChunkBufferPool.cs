using System.Buffers;

namespace Cavra.Actors.Sessions;

/// <summary>Reuses the arrays of full chunks. Allocating each one would cause a full garbage collection every few megabytes.</summary>
public static class ChunkBufferPool
{
    /// <summary>Returns an array of exactly this length, which the caller must fill. Returning it is optional.</summary>
    public static byte[] Rent(int length) =>
        length == FileCopy.ChunkBytes && ArrayPool<byte>.Shared.Rent(length) is { Length: FileCopy.ChunkBytes } pooled ? pooled : new byte[length];

    /// <summary>Takes an array that nothing refers to anymore.</summary>
    public static void Return(byte[] chunk)
    {
        if (chunk.Length == FileCopy.ChunkBytes)
            ArrayPool<byte>.Shared.Return(chunk);
    }
}
