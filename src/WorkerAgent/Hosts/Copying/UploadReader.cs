using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Reads an upload from the server. It yields the last chunk only if the whole file has the approved size and hash.</summary>
internal static class UploadReader
{
    /// <exception cref="OrchestratorClientException">The content is unavailable, or is not the approved one.</exception>
    internal static async IAsyncEnumerable<byte[]> ReadChunksAsync(
        SavedObjectClient server, UploadedFile file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var count = FileCopy.CountChunks(file.Size);
        var remaining = file.Size;
        Task<byte[]>? next = null;
        for (var number = 1; number <= count; number++)
        {
            var chunk = await (next ?? server.LoadChunkAsync(number, cancellationToken));
            if (chunk.Length != Math.Min(remaining, FileCopy.ChunkBytes))
                throw CreateMismatch();
            // The server prepares the next chunk while this one is hashed and sent.
            next = number < count ? server.LoadChunkAsync(number + 1, cancellationToken) : null;
            hash.AppendData(chunk);
            remaining -= chunk.Length;
            if (remaining == 0 && Convert.ToHexStringLower(hash.GetHashAndReset()) != file.Sha256)
                throw CreateMismatch();
            yield return chunk;
        }
    }

    private static OrchestratorClientException CreateMismatch() =>
        new(ApiError.DigestMismatch, "the stored content does not have the size and hash in the request");
}
