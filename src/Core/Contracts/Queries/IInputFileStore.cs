using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Files that runs are given as inputs, by the SHA-256 of their content. A file is kept for 30 days after it was last sent or planned with. Calls
/// throw <see cref="StoreUnavailableException"/> when the database is away.
/// </summary>
public interface IInputFileStore
{
    /// <summary>Stores a file. False when the tenant's files take all the room that they may.</summary>
    Task<bool> Save(TenantId tenant, string sha256, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Sizes of those that are stored, by digest; they are kept on from now.</summary>
    Task<IReadOnlyDictionary<string, long>> Sizes(TenantId tenant, IReadOnlyCollection<string> digests, CancellationToken cancellationToken);

    /// <summary>A file's content; null when there is none.</summary>
    Task<byte[]?> Load(TenantId tenant, string sha256, CancellationToken cancellationToken);
}
