using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores feature flags in PostgreSQL. A row with an empty tenant ID holds the global setting.</summary>
internal sealed class FeatureFlagStore(DatabaseExecutor database) : IFeatureFlagStore
{
    private const string UpsertSql = """
        INSERT INTO feature_flags (name, tenant_id, enabled, updated_by, updated_at) VALUES ($1, $2, $3, $4, $5)
        ON CONFLICT (name, tenant_id) DO UPDATE SET enabled = excluded.enabled, updated_by = excluded.updated_by, updated_at = excluded.updated_at
        RETURNING 1
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<IReadOnlyList<FeatureFlagRow>> ListFlagsAsync() =>
        await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT name, tenant_id, enabled, updated_by, updated_at FROM feature_flags ORDER BY name, tenant_id"),
            DatabaseExecutor.CreateListReader(r => new FeatureFlagRow(
                r.GetString(0), r.GetString(1) is { Length: > 0 } tenant ? new TenantId(tenant) : null, r.GetBoolean(2), r.GetString(3),
                new(r.GetDateTime(4)))));

    public ValueTask<AppendOutcome> SaveFlagAsync(FeatureFlagRow row, AuditEntry audit)
        => _write.ExecuteWriteAsync(
            audit.Tenant.Value, UpsertSql, [row.Name, row.Tenant?.Value ?? "", row.Enabled, row.UpdatedBy, row.UpdatedAt.UtcDateTime], [audit]);
}
