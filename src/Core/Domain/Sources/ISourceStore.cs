using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Domain.Sources;

/// <summary>Sources, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface ISourceStore : IRegistryStore<RunbookSource>
{
    /// <summary>Keeps how far a source was followed, and tells of it; false when the source is gone.</summary>
    Task<bool> Note(RunbookSource source, SourceState state, AuditEntry audit, IReadOnlyList<OutboxRow> outbox);
}
