using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Stores the input files of sessions, keyed by the SHA-256 hash of their content. A file is retained for 30 days after it was last
/// uploaded or used in a plan. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.
/// </summary>
public interface IInputFileStore
{
    /// <summary>Saves a file. Returns false if the tenant's storage quota is exhausted.</summary>
    Task<bool> TrySaveAsync(TenantId tenant, string sha256, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>
    /// Saves a file that consists of stored files, which are then retained as long as it is. Its content is the list of their digests.
    /// </summary>
    Task SavePartListAsync(TenantId tenant, string sha256, long size, IReadOnlyList<string> parts, CancellationToken cancellationToken);

    /// <summary>Returns the content of a part, or null if it does not belong to one of the given files.</summary>
    Task<byte[]?> LoadPartAsync(TenantId tenant, IReadOnlyCollection<string> files, string part, CancellationToken cancellationToken);

    /// <summary>Returns the sizes of the files that exist, keyed by digest, and restarts their retention period.</summary>
    Task<IReadOnlyDictionary<string, long>> RetainAndGetSizesAsync(
        TenantId tenant, IReadOnlyCollection<string> digests, CancellationToken cancellationToken);

    /// <summary>Returns a file's content, or null if the file does not exist.</summary>
    Task<byte[]?> LoadContentAsync(TenantId tenant, string sha256, CancellationToken cancellationToken);
}
