using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Sources;

/// <summary>Sources, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface ISourceStore : IRegistryStore<RunbookSource>
{
    /// <summary>Keeps how far a source was followed, and tells of it; false when the source is gone.</summary>
    Task<bool> Note(RunbookSource source, SourceState state, AuditEntry audit, IReadOnlyList<OutboxRow> outbox);
}
