using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Reads a file from the server. It yields the last chunk only if the whole file has the approved size and hash.</summary>
internal static class UploadReader
{
    /// <exception cref="OrchestratorClientException">The content is unavailable, or is not the approved one.</exception>
    internal static IAsyncEnumerable<byte[]> ReadChunksAsync(SavedObjectClient server, UploadedFile file, CancellationToken cancellationToken) =>
        ReadVerifiedAsync(server.LoadChunkAsync, file.Size, file.Sha256, cancellationToken);

    /// <summary>Reads a step's folder, input file or standard input.</summary>
    /// <exception cref="OrchestratorClientException">The content is unavailable, or is not the approved one.</exception>
    internal static IAsyncEnumerable<byte[]> ReadChunksAsync(
        SavedObjectClient server, PlannedStep step, InputFile file, CancellationToken cancellationToken)
    {
        var index = step.Files.IndexOf(file);
        return ReadVerifiedAsync(LoadChunkAsync, file.Size, file.Sha256, cancellationToken);

        Task<byte[]> LoadChunkAsync(int number, CancellationToken token) =>
            server.LoadChunkAsync(new StepFileChunk(index, number).ToStepNumber(), token);
    }

    private static async IAsyncEnumerable<byte[]> ReadVerifiedAsync(
        Func<int, CancellationToken, Task<byte[]>> loadChunk, long size, string sha256, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        if (size == 0 && Convert.ToHexStringLower(hash.GetCurrentHash()) != sha256)
            throw CreateMismatch();
        // A small file must arrive in one chunk, because a preview reads only the first. Each part of a large folder can end with a short one.
        var minLength = size <= FileCopy.ChunkBytes ? size : 1;
        var remaining = size;
        Task<byte[]>? next = null;
        for (var number = 1; remaining > 0; number++)
        {
            var chunk = await (next ?? loadChunk(number, cancellationToken));
            if (chunk.Length < minLength || chunk.Length > remaining)
                throw CreateMismatch();
            // The server prepares the next chunk while this one is hashed and sent.
            next = chunk.Length < remaining ? loadChunk(number + 1, cancellationToken) : null;
            hash.AppendData(chunk);
            remaining -= chunk.Length;
            if (remaining == 0 && Convert.ToHexStringLower(hash.GetHashAndReset()) != sha256)
                throw CreateMismatch();
            yield return chunk;
        }
    }

    private static OrchestratorClientException CreateMismatch() =>
        new(ApiError.DigestMismatch, "the stored content does not have the size and hash in the request");
}
