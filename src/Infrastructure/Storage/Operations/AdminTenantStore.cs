using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

internal sealed class AdminTenantStore(DatabaseExecutor database) : IAdminTenantStore
{
    // Subjects that predate first_seen_at all have the time of the upgrade, so the audit log tells which of their tenants came first.
    private const string DesignateSql = """
        UPDATE installation SET admin_tenant = coalesce(admin_tenant, (
            SELECT s.tenant_id FROM directory_subjects s
            GROUP BY s.tenant_id HAVING bool_or('admin' = ANY (s.roles) AND s.tenant_id || '/' || s.subject <> ALL ($2))
            ORDER BY least(min(s.first_seen_at), (SELECT min(a.at) FROM audit_log a WHERE a.tenant_id = s.tenant_id)), min(s.seen_at)
            LIMIT 1
        ), $1)
        RETURNING admin_tenant
        """;

    public Task<TenantId> GetOrDesignateAsync(TenantId fallback, string[] ignoredSubjects, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(DesignateSql, fallback.Value, ignoredSubjects),
            static async (reader, token) =>
            {
                await reader.ReadAsync(token);
                return new TenantId(reader.GetString(0));
            },
            cancellationToken);
}
