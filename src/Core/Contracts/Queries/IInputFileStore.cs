using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Stores the input files of sessions, keyed by the SHA-256 hash of their content. A file is retained for 30 days after it was last
/// uploaded or used in a plan. Methods throw <see cref="StoreUnavailableException"/> when the database or the key is unavailable.
/// </summary>
public interface IInputFileStore
{
    /// <summary>Saves a file. Returns false if the tenant's storage quota is exhausted.</summary>
    Task<bool> TrySaveAsync(TenantId tenant, string sha256, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Saves a file that consists of stored files, which are then retained as long as it is.</summary>
    Task SavePartListAsync(TenantId tenant, string sha256, long size, IReadOnlyList<string> parts, CancellationToken cancellationToken);

    /// <summary>Returns the digests of a file's parts, in order. Empty if the file is missing or is stored whole.</summary>
    Task<string[]> ListPartsAsync(TenantId tenant, string sha256, CancellationToken cancellationToken);

    /// <summary>Returns a chunk of a file, or null if there is none. Chunks are numbered from 1, and each part can end with a short one.</summary>
    Task<byte[]?> LoadChunkAsync(TenantId tenant, string sha256, int number, CancellationToken cancellationToken);

    /// <summary>Returns the sizes of the files that exist, keyed by digest, and restarts their retention period.</summary>
    Task<IReadOnlyDictionary<string, long>> RetainAndGetSizesAsync(
        TenantId tenant, IReadOnlyCollection<string> digests, CancellationToken cancellationToken);

    /// <summary>Returns a file's content, or null if the file does not exist or consists of parts.</summary>
    Task<byte[]?> LoadContentAsync(TenantId tenant, string sha256, CancellationToken cancellationToken);
}
