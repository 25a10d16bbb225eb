using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Changes;

/// <summary>
/// Reads recent changes from the audit log. Also checks active runs directly, because progress without a state change is not audited.
/// </summary>
internal sealed class RecentChangeReader(DatabaseExecutor database, int maxRows = 2000) : IChangeReader
{
    // A worker that serves several tenants is audited under this pseudo-tenant.
    private const string SystemTenant = "system";

    private const string SelectChangesSql = """
        (SELECT 0, action, object, at FROM audit_log
            WHERE tenant_id = $1 AND at > $2 AND outcome = 'ok' ORDER BY at DESC, audit_id DESC LIMIT $3)
        UNION ALL (SELECT 1, action, NULL, at FROM audit_log
            WHERE tenant_id = $4 AND at > $2 AND action LIKE 'worker.%' ORDER BY at DESC, audit_id DESC LIMIT 1)
        UNION ALL SELECT 2, 'run.live', session_id::text, updated_at FROM (
            SELECT session_id, updated_at FROM execution_sessions WHERE tenant_id = $1 AND live ORDER BY created_at DESC, session_id DESC LIMIT $3
        ) live WHERE updated_at > $2
        """;

    public async Task<RecentChanges> GetChangesSinceAsync(TenantId tenant, DateTimeOffset after, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectChangesSql, tenant.Value, after.UtcDateTime, maxRows, SystemTenant);
        var rows = await database.QueryAsSystemAsync(
            command,
            DatabaseExecutor.CreateListReader(r => (Part: r.GetInt32(0), Change: r.IsDBNull(2)
                ? new Change(ChangeTypes.Worker, null, new(r.GetDateTime(3)))
                : ChangeTypes.FromAuditColumns(r.GetString(1), r.GetString(2), new(r.GetDateTime(3))))),
            cancellationToken);
        var newest = rows.Select(r => r.Change).OfType<Change>().GroupBy(c => (c.Type, c.Id)).Select(same => same.MaxBy(c => c.At)!);
        return new([.. newest], rows.Count(r => r.Part == 0) < maxRows);
    }
}
