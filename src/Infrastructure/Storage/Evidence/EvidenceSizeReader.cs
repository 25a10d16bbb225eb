using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Evidence;

/// <summary>Estimates the size of runs' evidence without transferring it, so that an export can limit the size of each batch.</summary>
internal sealed class EvidenceSizeReader(DatabaseExecutor database)
{
    private const int MaxMeasuredEvents = 2000;

    // Output is measured by its length column, and a large plan by its compressed size, so that neither has to be decompressed. The
    // constants stand for the other columns of a row.
    private const string SelectSizesSql = """
        SELECT session_id, sum(bytes)::bigint FROM (
            SELECT session_id, coalesce(output_bytes, octet_length(payload::text)) + coalesce(octet_length(followers), 0) + 200 AS bytes
            FROM execution_events WHERE session_id = ANY ($1) AND tenant_id = $2
            UNION ALL SELECT session_id, octet_length(task::text) FROM approval_tasks WHERE session_id = ANY ($1) AND tenant_id = $2
            UNION ALL SELECT session_id, coalesce(octet_length(comment), 0) + 200 FROM run_comments WHERE session_id = ANY ($1) AND tenant_id = $2
            UNION ALL SELECT session_id, 500 FROM credential_leases WHERE session_id = ANY ($1) AND tenant_id = $2
            UNION ALL SELECT s.session_id, (
                SELECT CASE WHEN pg_column_size(p.plan) > 1048576 THEN pg_column_size(p.plan) ELSE octet_length(p.plan::text) END
                FROM session_plans p WHERE p.tenant_id = s.tenant_id AND p.plan_digest = s.plan_digest)
            FROM execution_sessions s WHERE s.session_id = ANY ($1) AND s.tenant_id = $2
        ) parts WHERE bytes IS NOT NULL GROUP BY session_id
        """;

    internal async Task<ImmutableArray<SizedSession>> MeasureSessionsAsync(
        TenantId tenant, ImmutableArray<SessionView> sessions, CancellationToken cancellationToken)
    {
        var ids = sessions.Where(s => s.LastEventSeq <= MaxMeasuredEvents).Select(s => s.SessionId.Value).ToArray();
        var rows = await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectSizesSql, ids, tenant.Value),
            DatabaseExecutor.CreateListReader(row => (row.GetInt64(0), (long?)row.GetInt64(1))), cancellationToken);
        var sizes = rows.ToDictionary();
        return [.. sessions.Select(s => new SizedSession(s, sizes.GetValueOrDefault(s.SessionId.Value)))];
    }
}
