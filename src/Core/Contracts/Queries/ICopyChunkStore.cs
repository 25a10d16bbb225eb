using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Identifies the stored content of an upload or a download.</summary>
/// <param name="Owner">The requester. Nobody else can name the content.</param>
public readonly record struct StoredCopyId(TenantId Tenant, string Owner, string Name);

/// <summary>Stores the encrypted chunks of uploads and downloads until they expire.</summary>
public interface ICopyChunkStore
{
    /// <summary>The number of chunks that a tenant can store: 8 GiB.</summary>
    const int MaxChunksPerTenant = 4096;

    static readonly TimeSpan Lifetime = TimeSpan.FromHours(24);

    /// <summary>Stores or replaces a chunk. Returns false if the tenant has reached its limit.</summary>
    Task<bool> TrySaveAsync(StoredCopyId id, int number, byte[] header, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Returns null if the chunk is missing or has expired.</summary>
    Task<(byte[] Header, byte[] Content)?> FindAsync(StoredCopyId id, int number, CancellationToken cancellationToken);

    /// <summary>Returns the total size of the chunks up to a number.</summary>
    Task<long> GetSizeAsync(StoredCopyId id, int lastNumber, CancellationToken cancellationToken);

    /// <summary>Keeps the content for its <see cref="Lifetime"/> after a later time.</summary>
    Task RetainAsync(StoredCopyId id, DateTimeOffset neededAt, CancellationToken cancellationToken);

    /// <summary>Deletes the content. Returns false if there was none.</summary>
    Task<bool> TryExpireAsync(StoredCopyId id, CancellationToken cancellationToken);
}
