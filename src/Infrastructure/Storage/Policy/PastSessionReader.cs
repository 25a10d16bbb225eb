using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Storage.Statistics;

namespace Cavra.Actors.Storage.Policy;

/// <summary>Reads past runs for policy trials. Runs are read in pages, and each plan is loaded once.</summary>
internal sealed class PastSessionReader(DatabaseExecutor database, StoredPlanCache plans) : IPastSessionReader
{
    // Uses a left join because retention may have deleted the first event.
    private const string SelectPageSql = """
        SELECT s.session_id, s.ticket_id, s.requested_by, s.created_at, s.plan_digest, e.payload ->> 'requested_by_owner', (e.payload -> 'facts')::text
        FROM execution_sessions s LEFT JOIN execution_events e ON e.session_id = s.session_id AND e.event_id = 1
        WHERE s.tenant_id = $1 AND s.created_at >= $2 AND s.session_id > $3 ORDER BY s.session_id LIMIT $4
        """;

    public Task<ImmutableArray<PastSession>> ListSessionsAsync(
        TenantId tenant, DateTimeOffset since, SessionId after, int limit, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectPageSql, tenant.Value, since.UtcDateTime, after.Value, limit),
            static (rows, token) => ResultSetReader.ReadAllAsync(
                rows,
                static row => new PastSession(
                    new(row.GetInt64(0)), row.GetString(1), row.GetString(2), row.GetStringOrNull(5), new(row.GetDateTime(3)), row.GetString(4),
                    row.GetStringOrNull(6)),
                token),
            cancellationToken);

    public Task<IReadOnlyDictionary<string, SessionPlan>> GetPlansByDigestAsync(
        TenantId tenant, IReadOnlyList<string> digests, CancellationToken cancellationToken) =>
        plans.GetPlansAsync(tenant, digests, cancellationToken);
}
