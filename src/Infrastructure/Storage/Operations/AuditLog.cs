using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Operations;

/// <summary>The append-only log of who performed which action.</summary>
internal sealed class AuditLog(DatabaseExecutor database) : IAuditLog
{
    private const string InsertSql = """
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail) VALUES ($1, $2, $3, $4, $5, $6, $7::text, $8::text, $9::text)
        """;

    private const string SelectPageSql = """
        SELECT audit_id, at, actor, action, object, outcome, ip, trace_id, detail FROM audit_log
        WHERE tenant_id = $1 AND audit_id < $2 ORDER BY audit_id DESC LIMIT $3
        """;

    public Task WriteEntryAsync(AuditEntry entry, CancellationToken cancellationToken) => WriteEntriesAsync([entry], cancellationToken);

    public async Task WriteEntriesAsync(IReadOnlyList<AuditEntry> entries, CancellationToken cancellationToken)
    {
        if (entries.Count == 0) return;
        await database.ExecuteBatchAsync(cancellationToken, [.. entries.Select(e => DatabaseExecutor.CreateCommand(
            InsertSql, e.Tenant.Value, e.At.UtcDateTime, e.Actor, e.Action, e.Object, e.Outcome, e.Ip, e.TraceId, e.Detail))]);
        database.NotifyChanged(entries);
    }

    public async Task<Page<AuditEntry>> ListEntriesAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            SelectPageSql, tenant.Value, PageCursorCodec.DecodeNumberCursor(cursor) ?? long.MaxValue, limit + 1);
        var rows = await database.QueryAsTenantAsync(tenant, command,
            DatabaseExecutor.CreateListReader(r => (Id: r.GetInt64(0), Entry: new AuditEntry(
            new(r.GetDateTime(1)), r.GetString(2), tenant, r.GetString(3), r.GetString(4), r.GetString(5), r.GetStringOrNull(6), r.GetStringOrNull(7),
            r.GetStringOrNull(8)))), cancellationToken);
        return PageCursorCodec.CreatePage(rows, limit, r => r.Entry, r => PageCursorCodec.EncodeCursor(r.Id));
    }
}
