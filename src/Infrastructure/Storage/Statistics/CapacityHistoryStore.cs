using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Statistics;

/// <summary>Stores samples of worker load, which the database computes from the worker and session tables.</summary>
internal sealed class CapacityHistoryStore(DatabaseExecutor database) : ICapacityHistoryStore
{
    // The row for all tenants is always written, to distinguish an idle minute from one that was not sampled.
    private const string InsertSampleSql = """
        INSERT INTO capacity_samples (sampled_at, tenants, slots, used, queued)
        SELECT date_trunc('minute', $1::timestamptz), tenants, sum(slots), sum(used), sum(queued) FROM (
            SELECT '{}'::text[] AS tenants, 0 AS slots, 0 AS used, 0 AS queued
            UNION ALL SELECT tenants, CASE WHEN state = 'idle' THEN coalesce((registration ->> 'max_concurrency')::int, 1) ELSE 0 END, coalesce(held.sessions, 0), 0
                FROM agent_workers LEFT JOIN (
                    SELECT worker_id, count(*)::int AS sessions FROM execution_sessions
                    WHERE live AND state IN ('assigning_worker', 'executing', 'rollback') AND worker_id IS NOT NULL GROUP BY worker_id) held USING (worker_id)
                WHERE registered AND NOT in_process
            UNION ALL SELECT ARRAY[tenant_id], 0, 0, count(*)::int FROM execution_sessions
                WHERE live AND state = 'queued' AND (scheduled_for IS NULL OR scheduled_for <= now()) GROUP BY tenant_id) parts
        GROUP BY tenants
        ON CONFLICT DO NOTHING
        """;

    private const string DeleteExpiredSql = "DELETE FROM capacity_samples WHERE sampled_at < $1";

    private const string SelectSamplesSql = """
        SELECT date_bin('5 minutes', sampled_at, 'epoch') AS at, max(slots)::int, max(used)::int, max(queued)::int FROM (
            SELECT sampled_at, sum(slots) AS slots, sum(used) AS used, sum(queued) AS queued FROM capacity_samples
            WHERE sampled_at >= $2 AND (tenants = '{}' OR $1 = ANY (tenants)) GROUP BY sampled_at) minutes
        GROUP BY at ORDER BY at
        """;

    private const string SelectFailuresSql = """
        SELECT DISTINCT ON (worker_id) worker_id, session_id, released_at, failure_reason FROM agent_worker_assignments
        WHERE tenant_id = $1 AND released_at >= $2 AND failure_reason IS NOT NULL ORDER BY worker_id, released_at DESC LIMIT 1000
        """;

    public Task RecordSampleAsync(DateTimeOffset now, CancellationToken cancellationToken) => database.ExecuteBatchAsync(
        cancellationToken,
        DatabaseExecutor.CreateCommand(InsertSampleSql, now.UtcDateTime),
        DatabaseExecutor.CreateCommand(DeleteExpiredSql, (now - ICapacityHistoryStore.Lifetime).UtcDateTime)
    );

    public async Task<CapacityHistory> GetHistoryAsync(TenantId tenant, DateTimeOffset since, CancellationToken cancellationToken)
    {
        return new(since, await QueryRowsAsync(SelectSamplesSql, ReadSample), await QueryRowsAsync(SelectFailuresSql, ReadFailure));

        Task<ImmutableArray<T>> QueryRowsAsync<T>(string statement, Func<NpgsqlDataReader, T> mapRow) => database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(statement, tenant.Value, since.UtcDateTime),
            (reader, token) => ResultSetReader.ReadAllAsync(reader, mapRow, token),
            cancellationToken
        );
    }

    private static CapacitySample ReadSample(NpgsqlDataReader row) => new(new(row.GetDateTime(0)), row.GetInt32(1), row.GetInt32(2), row.GetInt32(3));

    private static AssignmentFailure ReadFailure(NpgsqlDataReader row) =>
        new(new(row.GetString(0)), new(row.GetInt64(1)), new(row.GetDateTime(2)), row.GetString(3));
}
