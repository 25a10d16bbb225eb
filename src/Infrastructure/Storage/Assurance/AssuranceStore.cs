using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Assurance;

/// <summary>Persists the state and evidence records of the release assurance grains.</summary>
internal sealed class AssuranceStore(DatabaseExecutor database, TimeProvider time) : IAssuranceStore
{
    private const string InsertStateSql = """
        INSERT INTO assurance_states (tenant_id, kind, name, version, live, created_at, updated_at, state) VALUES ($1, $2, $3, $4, $5, $6, $6, $7::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateStateSql = """
        UPDATE assurance_states SET version = $4, live = $5, updated_at = $6, state = $7::json
        WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND version = $4 - 1 RETURNING 1
        """;

    private const string InsertRecordSql = """
        INSERT INTO assurance_records (tenant_id, kind, record_id, created_at, providers, pending, record) VALUES ($1, $2, $3, $4, $5, $6, $7::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string SelectLiveSql = """
        SELECT state FROM assurance_states WHERE tenant_id = $1 AND kind = $2 AND (live OR updated_at >= $3) ORDER BY updated_at, name LIMIT 1000
        """;

    private readonly FencedWriter _write = new(database);

    public Task<StoredAssuranceState?> LoadStateAsync(TenantId tenant, string kind, string name) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                "SELECT version, live, state FROM assurance_states WHERE tenant_id = $1 AND kind = $2 AND name = $3",
                tenant.Value,
                kind,
                name
            ),
            async (reader, token) =>
                await reader.ReadAsync(token)
                    ? new StoredAssuranceState(kind, name, reader.GetInt64(0), reader.GetBoolean(1), reader.GetString(2))
                    : null
        );

    public Task<ImmutableArray<string>> ListActiveOrChangedStatesAsync(TenantId tenant, string kind, DateTimeOffset since)
        => database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(SelectLiveSql, tenant.Value, kind, since.UtcDateTime),
            DatabaseExecutor.CreateArrayReader(r => r.GetString(0)));

    public ValueTask<AppendOutcome> SaveStateAsync(StoredAssuranceState state, IReadOnlyList<EvidenceRow> evidence, AuditEntry audit)
        => _write.ExecuteWriteAsync(
            audit.Tenant.Value, state.Version == 1 ? InsertStateSql : UpdateStateSql,
            [audit.Tenant.Value, state.Kind, state.Name, state.Version, state.IsActive, time.GetUtcNow().UtcDateTime, state.Json],
            [audit], evidence: evidence.Count > 0 ? new(evidence) : null);

    public ValueTask<AppendOutcome> AppendEvidenceAsync(IReadOnlyList<EvidenceRow> evidence, AuditEntry audit)
    {
        var first = evidence[0];
        return _write.ExecuteWriteAsync(
            audit.Tenant.Value, InsertRecordSql,
            [audit.Tenant.Value, first.Kind, first.Id, first.CreatedAt.UtcDateTime, first.Providers.ToArray(),
                first.PendingProviders.ToArray(), first.Json],
            [audit], evidence: evidence.Count > 1 ? new(evidence.Skip(1)) : null);
    }
}
