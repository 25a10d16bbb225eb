using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Investigations;

/// <summary>
/// Stores investigations as JSON documents. The ticket ID and open state have their own columns, to enforce at most one open investigation
/// per ticket.
/// </summary>
internal sealed class InvestigationStore(DatabaseReads database) : IInvestigations
{
    private const string Select = "SELECT version, investigation::text FROM investigations WHERE tenant_id = $1";

    private const string SelectPage = """
        SELECT version, (investigation - 'page')::text FROM investigations
        WHERE tenant_id = $1 AND ($2::text IS NULL OR ticket_id = $2) AND ($3::boolean IS NULL OR is_open = $3)
            AND ($4::bigint IS NULL OR investigation_id < $4)
        ORDER BY investigation_id DESC LIMIT $5
        """;

    private const string Insert = """
        INSERT INTO investigations (tenant_id, investigation_id, ticket_id, is_open, version, investigation)
        VALUES ($1, $2, $3, true, 1, $4::jsonb) ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string Update = """
        UPDATE investigations SET is_open = $4, version = version + 1, investigation = $5::jsonb
        WHERE tenant_id = $1 AND investigation_id = $2 AND version = $3 AND is_open RETURNING 1
        """;

    private readonly FencedWrite _write = new(database);

    public async Task<Page<Investigation>> List(
        TenantId tenant, string? ticket, bool? isOpen, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(SelectPage, tenant.Value, ticket, isOpen, Cursors.Single(cursor), limit + 1);
        var rows = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken);
        return Cursors.Page(rows, limit, r => r.Investigation, r => Cursors.Of(r.Investigation.InvestigationId.Value));
    }

    public Task<StoredInvestigation?> Find(TenantId tenant, SessionId id, CancellationToken cancellationToken) =>
        One(tenant, DatabaseReads.Sql(Select + " AND investigation_id = $2", tenant.Value, id.Value), cancellationToken);

    public Task<StoredInvestigation?> Open(TenantId tenant, string ticket, CancellationToken cancellationToken) =>
        One(tenant, DatabaseReads.Sql(Select + " AND ticket_id = $2 AND is_open", tenant.Value, ticket), cancellationToken);

    public Task<bool> Add(Investigation investigation, AuditEntry audit) => _write.SaveAsync(
        audit.Tenant.Value, Insert, [audit.Tenant.Value, investigation.InvestigationId.Value, investigation.TicketId, Text(investigation)], [audit]);

    public Task<bool> Change(TenantId tenant, StoredInvestigation changed, AuditEntry? audit)
    {
        var investigation = changed.Investigation;
        return _write.SaveAsync(
            tenant.Value,
            Update,
            [tenant.Value, investigation.InvestigationId.Value, changed.Version, investigation.ClosedAt is null, Text(investigation)],
            audit is null ? [] : [audit]);
    }

    private async Task<StoredInvestigation?> One(TenantId tenant, NpgsqlBatchCommand command, CancellationToken cancellationToken) =>
        (await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken)).SingleOrDefault();

    private static string Text(Investigation investigation) => JsonSerializer.Serialize(investigation, WireJson.Options);

    private static StoredInvestigation Read(NpgsqlDataReader row) =>
        new(JsonSerializer.Deserialize<Investigation>(row.GetString(1), WireJson.Options)!, row.GetInt32(0));
}
