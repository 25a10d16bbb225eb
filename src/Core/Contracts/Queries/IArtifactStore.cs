using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Stores the artifacts that steps produce, keyed by session and the SHA-256 hash of their content. Artifacts are deleted together with the
/// session's output. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.
/// </summary>
public interface IArtifactStore
{
    /// <summary>Returns the bytes used by the session's artifacts and by all of the tenant's artifacts, including incomplete uploads.</summary>
    Task<(long OfRun, long OfAll)> GetUsedBytesAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>
    /// Starts or resumes an upload and returns its progress. Afterward, only this worker can append to the file. Returns null if the file
    /// would exceed a storage limit.
    /// </summary>
    Task<ArtifactUploadStatus?> StartUploadAsync(
        ArtifactId file, long size, WorkerId worker, ArtifactSizeLimits limits, CancellationToken cancellationToken);

    /// <summary>
    /// Appends a chunk at <paramref name="offset"/> and returns the upload's progress. A chunk at the wrong offset is ignored, and the
    /// result gives the expected offset. Returns null if the worker has not started this upload.
    /// </summary>
    Task<ArtifactUploadStatus?> AppendChunkAsync(
        SessionId session, string sha256, WorkerId worker, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancellationToken);

    /// <summary>
    /// Verifies the digest of the uploaded content and marks the artifact as complete. Content that does not match is deleted and can be
    /// uploaded again.
    /// </summary>
    Task<bool> CompleteUploadAsync(ArtifactId file, CancellationToken cancellationToken);

    /// <summary>Deletes an unfinished upload. If a worker is given, it must be the one that sends the file.</summary>
    Task DiscardUploadAsync(SessionId session, string sha256, WorkerId? worker, CancellationToken cancellationToken);

    /// <summary>Returns the size of a fully uploaded artifact, or null if it is missing or incomplete.</summary>
    Task<long?> GetSizeAsync(ArtifactId file, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the bytes from the given offset to the end of the stored chunk that contains it. Returns an empty buffer past the end of the
    /// file.
    /// </summary>
    Task<ReadOnlyMemory<byte>> ReadChunkAsync(ArtifactId file, long offset, CancellationToken cancellationToken);
}

/// <summary>Identifies the stored content of an artifact.</summary>
/// <param name="Sha256">The content digest, in lowercase hex.</param>
public sealed record ArtifactId(TenantId Tenant, SessionId Session, string Sha256);

/// <summary>The progress of an artifact upload.</summary>
/// <param name="StoredBytes">The number of bytes stored, which is also the offset of the next chunk.</param>
/// <param name="IsComplete">Whether all bytes are stored and the digest matches.</param>
public sealed record ArtifactUploadStatus(long StoredBytes, bool IsComplete);

/// <summary>The storage limits for artifacts, in bytes.</summary>
public sealed record ArtifactSizeLimits(long MaxFileBytes, long MaxSessionBytes, long MaxTenantBytes);
