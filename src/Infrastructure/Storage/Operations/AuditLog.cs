using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Operations;

/// <summary>The append-only log of who performed which action.</summary>
internal sealed class AuditLog(DatabaseReads database) : IAuditLog
{
    private const string Insert = """
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail) VALUES ($1, $2, $3, $4, $5, $6, $7::text, $8::text, $9::text)
        """;

    private const string Select = """
        SELECT audit_id, at, actor, action, object, outcome, ip, trace_id, detail FROM audit_log
        WHERE tenant_id = $1 AND audit_id < $2 ORDER BY audit_id DESC LIMIT $3
        """;

    public async Task Write(AuditEntry entry, CancellationToken cancellationToken)
    {
        await database.WriteAsync(
            cancellationToken,
            DatabaseReads.Sql(
                Insert,
                entry.Tenant.Value,
                entry.At.UtcDateTime,
                entry.Actor,
                entry.Action,
                entry.Object,
                entry.Outcome,
                entry.Ip,
                entry.TraceId,
                entry.Detail
            )
        );
        database.Changed(entry);
    }

    public async Task<Page<AuditEntry>> List(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(Select, tenant.Value, Cursors.Single(cursor) ?? long.MaxValue, limit + 1);
        var rows = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(r => (Id: r.GetInt64(0), Entry: new AuditEntry(
            new(r.GetDateTime(1)), r.GetString(2), tenant, r.GetString(3), r.GetString(4), r.GetString(5), r.TextOrNull(6), r.TextOrNull(7),
            r.TextOrNull(8)))), cancellationToken);
        return Cursors.Page(rows, limit, r => r.Entry, r => Cursors.Of(r.Id));
    }
}
