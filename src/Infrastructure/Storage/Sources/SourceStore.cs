using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sources;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Registries;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sources;

/// <summary>Stores runbook repositories and the sync state of each.</summary>
internal sealed class SourceStore(DatabaseExecutor database)
    : RegistryStore<RunbookSource>(database, "source_registries", "sources", "source"), ISourceStore
{
    private const string UpsertStateSql = """
        INSERT INTO source_states (tenant_id, name, state)
        SELECT tenant_id, name, $3::jsonb FROM sources WHERE tenant_id = $1 AND name = $2
        ON CONFLICT (tenant_id, name) DO UPDATE SET state = excluded.state
        RETURNING 1
        """;

    protected override string ExtraColumns => ", (SELECT s.state::text FROM source_states s WHERE s.tenant_id = i.tenant_id AND s.name = i.name)";

    public async Task<bool> SaveSyncStateAsync(RunbookSource source, SourceState state, AuditEntry audit, IReadOnlyList<OutboxRow> outbox)
    {
        object?[] parameters = [source.Tenant.Value, source.Name, JsonSerializer.Serialize(state, WireJson.Options)];
        return await Writer.ExecuteWriteAsync(source.Tenant.Value, UpsertStateSql, parameters, [audit], outbox) switch
        {
            AppendOutcome.Committed => true,
            AppendOutcome.Conflict => false,
            _ => throw new StoreUnavailableException("Could not save the repository's sync status to the database."),
        };
    }

    protected override RunbookSource ReadItem(string json, NpgsqlDataReader row) => base.ReadItem(json, row) with
    {
        State = row.GetStringOrNull(2) is { } state ? JsonSerializer.Deserialize<SourceState>(state, WireJson.Options) : null,
    };
}
