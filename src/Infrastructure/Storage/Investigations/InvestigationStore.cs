using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Investigations;

/// <summary>
/// Stores investigations as JSON documents. The ticket ID and open state have their own columns, to enforce at most one open investigation
/// per ticket.
/// </summary>
internal sealed class InvestigationStore(DatabaseExecutor database) : IInvestigationStore
{
    private const string VisitsKey = "visits";

    private const string SelectSql = "SELECT version, investigation::text, notebook::text FROM investigations WHERE tenant_id = $1";

    private const string SelectOpenSql = """
        SELECT version, investigation::text, notebook::text,
            (SELECT count(*)::int FROM execution_sessions s WHERE s.tenant_id = $1 AND s.parent_id = i.investigation_id)
        FROM investigations i WHERE tenant_id = $1 AND ticket_id = $2 AND is_open
        """;

    private const string SelectPageSql = $"""
        SELECT version, (investigation - 'page')::text, NULL::text FROM investigations
        WHERE tenant_id = $1 AND ($2::text IS NULL OR ticket_id = $2) AND ($3::boolean IS NULL OR is_open = $3)
            AND ($4::bigint IS NULL OR investigation_id < $4) AND ($6 OR ticket_id NOT LIKE '{GeneratedTicket.Prefix}%')
        ORDER BY investigation_id DESC LIMIT $5
        """;

    private const string SelectOpenIdsSql =
        "SELECT investigation_id FROM investigations WHERE tenant_id = $1 AND investigation_id = ANY($2) AND is_open";

    private const string InsertSql = """
        INSERT INTO investigations (tenant_id, investigation_id, ticket_id, is_open, version, investigation)
        VALUES ($1, $2, $3, true, 1, $4::jsonb) ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE investigations SET is_open = $4, version = version + 1, investigation = $5::jsonb, notebook = $6::jsonb
        WHERE tenant_id = $1 AND investigation_id = $2 AND version = $3 AND is_open RETURNING 1
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<Page<Investigation>> ListInvestigationsAsync(
        TenantId tenant, string? ticket, bool? isOpen, bool includesImplicit, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            SelectPageSql, tenant.Value, ticket, isOpen, PageCursorCodec.DecodeNumberCursor(cursor), limit + 1, includesImplicit);
        var rows = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadInvestigation), cancellationToken);
        return PageCursorCodec.CreatePage(
            rows, limit, r => r.Investigation, r => PageCursorCodec.EncodeCursor(r.Investigation.InvestigationId.Value));
    }

    public Task<StoredInvestigation?> FindByIdAsync(TenantId tenant, SessionId id, CancellationToken cancellationToken) =>
        QuerySingleOrDefaultAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectSql + " AND investigation_id = $2", tenant.Value, id.Value), cancellationToken);

    public Task<StoredInvestigation?> FindOpenByTicketAsync(TenantId tenant, string ticket, CancellationToken cancellationToken) =>
        QuerySingleOrDefaultAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectOpenSql, tenant.Value, ticket), cancellationToken);

    public async Task<IReadOnlyList<SessionId>> FindOpenIdsAsync(
        TenantId tenant, ImmutableArray<SessionId> ids, CancellationToken cancellationToken) =>
        await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectOpenIdsSql, tenant.Value, ids.Select(id => id.Value).ToArray()),
            DatabaseExecutor.CreateListReader(row => new SessionId(row.GetInt64(0))), cancellationToken);

    public Task<bool> TryAddAsync(Investigation investigation, AuditEntry audit) => _write.TrySaveAsync(
        audit.Tenant.Value, InsertSql,
        [audit.Tenant.Value, investigation.InvestigationId.Value, investigation.TicketId, ToJson(investigation)], [audit]);

    public Task<bool> TryUpdateAsync(TenantId tenant, StoredInvestigation updated, AuditEntry? audit)
    {
        var investigation = updated.Investigation;
        return _write.TrySaveAsync(
            tenant.Value,
            UpdateSql,
            [
                tenant.Value, investigation.InvestigationId.Value, updated.Version, investigation.ClosedAt is null, ToJson(investigation),
                JsonSerializer.Serialize(updated.Notebook, WireJson.Options),
            ],
            audit is null ? [] : [audit]);
    }

    private async Task<StoredInvestigation?> QuerySingleOrDefaultAsync(
        TenantId tenant, NpgsqlBatchCommand command, CancellationToken cancellationToken) =>
        (await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadInvestigation), cancellationToken))
            .SingleOrDefault();

    private static string ToJson(Investigation investigation)
    {
        var document = JsonSerializer.SerializeToNode(investigation, WireJson.Options)!;
        if (!investigation.Visits.IsEmpty) document[VisitsKey] = JsonSerializer.SerializeToNode(investigation.Visits, WireJson.Options);
        return document.ToJsonString(WireJson.Options);
    }

    private static Investigation FromJson(string json)
    {
        var document = JsonElement.Parse(json);
        var investigation = document.Deserialize<Investigation>(WireJson.Options)!;
        return document.TryGetProperty(VisitsKey, out var visits)
            ? investigation with { Visits = visits.Deserialize<ImmutableArray<TicketVisit>>(WireJson.Options) }
            : investigation;
    }

    private static StoredInvestigation ReadInvestigation(NpgsqlDataReader row) =>
        new(FromJson(row.GetString(1)), row.GetInt32(0))
        {
            Notebook = row.IsDBNull(2) ? new() : JsonSerializer.Deserialize<NotebookProgress>(row.GetString(2), WireJson.Options)!,
            CommandCount = row.FieldCount > 3 ? row.GetInt32(3) : 0,
        };
}
