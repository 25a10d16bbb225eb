using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>
/// Reads instance-wide counts for metrics. Partial indexes limit the scan to active and pending rows. A worker's health comes from its own
/// row, and its activity from its sessions.
/// </summary>
internal sealed class InstallationCountReader(DatabaseExecutor database) : IInstallationCountReader
{
    private const string SelectCountsSql = """
        SELECT 'sessions_live', 'state', state, count(*)::float8 FROM execution_sessions WHERE live GROUP BY state
        UNION ALL SELECT 'workers_registered', 'state', CASE WHEN w.state <> 'idle' OR held.steps IS NULL THEN w.state WHEN held.steps THEN 'executing' ELSE 'assigned' END, count(*)
            FROM agent_workers w LEFT JOIN (
                SELECT worker_id, bool_or(state IN ('executing', 'rollback')) AS steps FROM execution_sessions WHERE live AND worker_id IS NOT NULL GROUP BY worker_id) held USING (worker_id)
            WHERE registered AND NOT in_process GROUP BY 3
        UNION ALL SELECT 'approvals_open', '', '', count(*) FROM approval_tasks WHERE undecided
        UNION ALL SELECT 'approval_oldest_seconds', '', '', greatest(0, coalesce(extract(epoch FROM now() - min(requested_at)), 0)) FROM approval_tasks WHERE undecided
        UNION ALL SELECT 'notification_outbox_depth', 'connector', connector, count(*) FROM outbox WHERE delivered_at IS NULL AND dead_at IS NULL GROUP BY connector
        UNION ALL SELECT 'notification_outbox_age_seconds', 'connector', connector, greatest(0, extract(epoch FROM now() - min(created_at))) FROM outbox
            WHERE delivered_at IS NULL AND dead_at IS NULL GROUP BY connector
        UNION ALL SELECT 'notification_dead_letters', 'connector', connector, count(*) FROM outbox WHERE dead_at IS NOT NULL GROUP BY connector
        UNION ALL SELECT 'credential_leases_open', '', '', count(*) FROM credential_leases WHERE state IN ('granted', 'leased')
        UNION ALL SELECT 'credential_lease_gaps', '', '',
            (SELECT count(*) FROM credential_leases WHERE state = 'expired' AND ended_at > now() - interval '1 day')
            + (SELECT count(*) FROM credential_leases WHERE state IN ('granted', 'leased') AND detail IS NOT NULL)
        UNION ALL SELECT 'reminder_overdue_seconds', '', '', greatest(0, coalesce(extract(epoch FROM now() - min(deadline_at)), 0))
            FROM execution_sessions WHERE live
        """;

    public Task<ImmutableArray<InstallationCount>> ReadCountsAsync(CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectCountsSql),
            DatabaseExecutor.CreateArrayReader(r => new InstallationCount(r.GetString(0), r.GetString(1), r.GetString(2), r.GetDouble(3))),
            cancellationToken
        );

    public async Task<(string Version, DateTimeOffset Now)> ReadDatabaseStatusAsync(CancellationToken cancellationToken) =>
        (await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT split_part(current_setting('server_version'), ' ', 1), clock_timestamp()"),
            DatabaseExecutor.CreateArrayReader(r => (r.GetString(0), new DateTimeOffset(r.GetDateTime(1)))),
            cancellationToken))[0];
}
