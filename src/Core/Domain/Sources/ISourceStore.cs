using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Domain.Sources;

/// <summary>Stores Git repository sources. Methods throw <see cref="StoreUnavailableException"/> if the database is unavailable.</summary>
public interface ISourceStore : IRegistryStore<RunbookSource>
{
    /// <summary>Saves a source's sync state with its audit entry and notifications. Returns false if the source no longer exists.</summary>
    Task<bool> SaveSyncStateAsync(RunbookSource source, SourceState state, AuditEntry audit, IReadOnlyList<OutboxRow> outbox);
}
