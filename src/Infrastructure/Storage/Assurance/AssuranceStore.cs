using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Assurance;

/// <summary>Persists the state and evidence records of the release assurance grains.</summary>
internal sealed class AssuranceStore(DatabaseReads database, TimeProvider time) : IAssuranceStore
{
    private const string InsertState = """
        INSERT INTO assurance_states (tenant_id, kind, name, version, live, created_at, updated_at, state) VALUES ($1, $2, $3, $4, $5, $6, $6, $7::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateState = """
        UPDATE assurance_states SET version = $4, live = $5, updated_at = $6, state = $7::json
        WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND version = $4 - 1 RETURNING 1
        """;

    private const string InsertRecord = """
        INSERT INTO assurance_records (tenant_id, kind, record_id, created_at, providers, pending, record) VALUES ($1, $2, $3, $4, $5, $6, $7::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string SelectLive = """
        SELECT state FROM assurance_states WHERE tenant_id = $1 AND kind = $2 AND (live OR updated_at >= $3) ORDER BY updated_at, name LIMIT 1000
        """;

    private readonly FencedWrite _write = new(database);

    public Task<StoredState?> Load(TenantId tenant, string kind, string name) =>
        database.AsSystemAsync(
            DatabaseReads.Sql(
                "SELECT version, live, state FROM assurance_states WHERE tenant_id = $1 AND kind = $2 AND name = $3",
                tenant.Value,
                kind,
                name
            ),
            async (reader, token) =>
                await reader.ReadAsync(token) ? new StoredState(kind, name, reader.GetInt64(0), reader.GetBoolean(1), reader.GetString(2)) : null
        );

    public Task<ImmutableArray<string>> Live(TenantId tenant, string kind, DateTimeOffset since)
        => database.AsSystemAsync(DatabaseReads.Sql(SelectLive, tenant.Value, kind, since.UtcDateTime), DatabaseReads.ArrayOf(r => r.GetString(0)));

    public ValueTask<AppendOutcome> Save(StoredState state, IReadOnlyList<EvidenceRow> evidence, AuditEntry audit)
        => _write.RunAsync(
            audit.Tenant.Value, state.Version == 1 ? InsertState : UpdateState,
            [audit.Tenant.Value, state.Kind, state.Name, state.Version, state.IsLive, time.GetUtcNow().UtcDateTime, state.Json],
            [audit], evidence: evidence.Count > 0 ? new(evidence) : null);

    public ValueTask<AppendOutcome> Add(IReadOnlyList<EvidenceRow> evidence, AuditEntry audit)
    {
        var first = evidence[0];
        return _write.RunAsync(
            audit.Tenant.Value, InsertRecord,
            [audit.Tenant.Value, first.Kind, first.Id, first.At.UtcDateTime, first.Providers.ToArray(), first.Pending.ToArray(), first.Json],
            [audit], evidence: evidence.Count > 1 ? new(evidence.Skip(1)) : null);
    }
}
