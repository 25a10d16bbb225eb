using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Transfers a session's input files and artifacts between the store and the session's worker.</summary>
public sealed class SessionFileTransferService(
    IInputFileStore inputFiles, IArtifactStore artifacts, IDatabaseDisk disk, ArtifactLimitSettings settings)
{
    private const string NotAssignedMessage = "The run is not assigned to this worker, or none of its steps has artifacts.";

    /// <summary>
    /// Returns the content of an input file or of one of its parts. For a file in parts, returns their digests, one per line. Returns null
    /// if the session is not assigned to this worker or has no such file. Standard workers read these files as chunks instead.
    /// </summary>
    public async Task<byte[]?> LoadInputFileAsync(WorkerGrainClient client, SessionId session, string digest, CancellationToken cancellationToken)
    {
        if (await client.FindInputFilesAsync(session) is not var (tenant, files)) return null;
        foreach (var file in files.Where(file => file.FindUploadId() is null).DistinctBy(file => file.Sha256))
        {
            var parts = await inputFiles.ListPartsAsync(tenant, file.Sha256, cancellationToken);
            if (file.Sha256 == digest && parts.Length > 0)
                return Encoding.ASCII.GetBytes(string.Join('\n', parts));
            if (file.Sha256 == digest || parts.Contains(digest, StringComparer.Ordinal))
                return await inputFiles.LoadContentAsync(tenant, digest, cancellationToken);
        }

        return null;
    }

    /// <summary>Returns the maximum size of the next artifact in bytes, and the name of the setting that limits it.</summary>
    public async Task<(long Bytes, string Limit, Refusal? Refusal)> GetAvailableArtifactSpaceAsync(
        WorkerGrainClient client, SessionId session, CancellationToken cancellationToken)
    {
        if (await client.FindTenantForArtifactsAsync(session) is not { } tenant)
            return (0, "", Refusal.Create(ApiError.NotFound, NotAssignedMessage));
        var (sessionBytes, tenantBytes) = await artifacts.GetUsedBytesAsync(tenant, session, cancellationToken);
        var (bytes, variable) = settings.GetAvailableSpace(sessionBytes, tenantBytes);
        return (bytes, variable, null);
    }

    /// <summary>
    /// Stores a chunk of an artifact. An empty chunk starts the upload or, once all bytes are stored, completes it and verifies the digest.
    /// The result contains the next offset, so a worker that lost its connection can resume on any server.
    /// </summary>
    public async Task<(ArtifactUploadStatus? Stand, Refusal? Refusal)> StoreArtifactChunkAsync(
        WorkerGrainClient client, SessionId session, KeptFileChunk chunk, CancellationToken cancellationToken)
    {
        if (!chunk.Content.IsEmpty)
            return await AppendAsync(client.Worker, session, chunk, cancellationToken);
        if (await client.FindTenantForArtifactsAsync(session) is not { } tenant)
            return (null, Refusal.Create(ApiError.NotFound, NotAssignedMessage));
        var file = new ArtifactId(tenant, session, chunk.Sha256);
        if (await artifacts.StartUploadAsync(file, chunk.Size, client.Worker, settings.Limits, cancellationToken) is not { } status)
            return (null, Refusal.Create(ApiError.FilesFull, $"There is not enough storage for an artifact of {chunk.Size} bytes."));
        if (status.IsComplete) return (status, null);
        // The write-ahead log takes as much as the file, and keeps that space.
        if (!await disk.HasRoomAsync(2 * (chunk.Size - status.StoredBytes), cancellationToken))
            return await DiscardAsync(client.Worker, session, chunk, cancellationToken);
        if (status.StoredBytes < chunk.Size) return (status, null);
        return await artifacts.CompleteUploadAsync(file, cancellationToken)
            ? (status with { IsComplete = true }, null)
            : (null, Refusal.Create(ApiError.DigestMismatch,
                "The uploaded content does not match the declared SHA-256 digest and was discarded. Upload it again."));
    }

    private async Task<(ArtifactUploadStatus?, Refusal?)> AppendAsync(
        WorkerId worker, SessionId session, KeptFileChunk chunk, CancellationToken cancellationToken)
    {
        if (!await disk.HasRoomAsync(chunk.Content.Length, cancellationToken))
            return await DiscardAsync(worker, session, chunk, cancellationToken);
        return await artifacts.AppendChunkAsync(session, chunk.Sha256, worker, chunk.Offset, chunk.Content, cancellationToken) is { } added
            ? (added, null)
            : (null, Refusal.Create(ApiError.NotFound, "The worker has not started an upload for this file."));
    }

    private async Task<(ArtifactUploadStatus?, Refusal?)> DiscardAsync(
        WorkerId worker, SessionId session, KeptFileChunk chunk, CancellationToken cancellationToken)
    {
        await artifacts.DiscardUploadAsync(session, chunk.Sha256, worker, cancellationToken);
        return (null, IDatabaseDisk.Full);
    }
}
