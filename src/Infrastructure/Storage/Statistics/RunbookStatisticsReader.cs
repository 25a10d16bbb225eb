using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Statistics;

/// <summary>Aggregates a runbook's runs in the database, using three bounded queries instead of reading each run.</summary>
internal sealed class RunbookStatisticsReader(DatabaseExecutor database) : IRunbookStatisticsReader
{
    private const int MaxCountedSessions = 10_000;
    private const int MaxListedSessions = 200;
    private const int MaxSessionsForStepStats = 1000;

    private static readonly string FromSessionsSql = $"""
        FROM execution_sessions WHERE tenant_id = $1 AND runbook_id = $2 AND created_at >= $3 AND environment = ANY($4) AND NOT is_grant_request
            AND {AccessScopeSql.BuildCondition("$5")}
        """;

    // Duration is measured from the first step, which excludes time in the queue. A retry overwrites the step's start time, so the run's
    // start time is used in that case.
    private const string DurationMsSql = """
        (extract(epoch FROM completed_at - coalesce((
            SELECT CASE WHEN attempt = 1 THEN started_at END FROM execution_steps t
            WHERE t.session_id = s.session_id AND t.tenant_id = $1 AND started_at IS NOT NULL ORDER BY step_number LIMIT 1
        ), s.started_at, created_at)) * 1000)::bigint
        """;

    // The row with a null day contains the totals.
    private static readonly string SelectDailyStatsSql = $"""
        SELECT day, count(*)::int, (count(*) FILTER (WHERE state = 'completed'))::int, (count(*) FILTER (WHERE state = 'failed'))::int,
            (count(*) FILTER (WHERE state = 'cancelled'))::int,
            percentile_disc(0.5) WITHIN GROUP (ORDER BY ms) FILTER (WHERE state = 'completed'),
            percentile_disc(0.95) WITHIN GROUP (ORDER BY ms) FILTER (WHERE state = 'completed')
        FROM (
            SELECT state, (created_at AT TIME ZONE 'UTC')::date AS day, {DurationMsSql} AS ms
            FROM (SELECT * {FromSessionsSql} ORDER BY session_id DESC LIMIT $6) s) newest
        GROUP BY GROUPING SETS ((), (day)) ORDER BY day NULLS FIRST
        """;

    private static readonly string SelectNewestSql = $"""
        SELECT session_id, runbook_version, state, created_at, {DurationMsSql}, (
            SELECT coalesce(sum(execution_ms), 0)::bigint FROM execution_steps t WHERE t.session_id = s.session_id AND t.tenant_id = $1)
        FROM (SELECT * {FromSessionsSql} AND completed_at IS NOT NULL ORDER BY session_id DESC LIMIT $6) s ORDER BY session_id
        """;

    // Steps in a runbook can share a name, so they are matched across runs by name and occurrence.
    private static readonly string SelectStepStatsSql = $"""
        SELECT (array_agg(step_number ORDER BY session_id DESC))[1] AS number, name, (count(*) FILTER (WHERE started_at IS NOT NULL))::int,
            (count(*) FILTER (WHERE outcome IN ('failed', 'unknown')))::int, (count(*) FILTER (WHERE outcome = 'succeeded' AND attempt > 1))::int,
            percentile_disc(0.5) WITHIN GROUP (ORDER BY execution_ms), percentile_disc(0.95) WITHIN GROUP (ORDER BY execution_ms)
        FROM (
            SELECT t.*, row_number() OVER (PARTITION BY session_id, name ORDER BY step_number) AS place
            FROM (SELECT session_id {FromSessionsSql} ORDER BY session_id DESC LIMIT $6) newest
            JOIN execution_steps t USING (session_id) WHERE t.tenant_id = $1) steps
        GROUP BY name, place ORDER BY number, name LIMIT $7
        """;

    private static readonly string SelectActivitySql = $"""
        SELECT wanted.id, (array_agg(session_id ORDER BY created_at DESC, session_id DESC))[1],
            (array_agg(state ORDER BY created_at DESC, session_id DESC))[1], max(created_at),
            (count(*) FILTER (WHERE state = 'completed'))::int, (count(*) FILTER (WHERE state = 'failed'))::int
        FROM unnest($2::text[]) AS wanted (id) CROSS JOIN LATERAL (
            SELECT session_id, state, created_at FROM execution_sessions
            WHERE tenant_id = $1 AND runbook_id = wanted.id AND environment = ANY($3) AND NOT is_grant_request
                AND {AccessScopeSql.BuildCondition("$4")}
            ORDER BY created_at DESC, session_id DESC LIMIT 20) recent
        GROUP BY wanted.id
        """;

    // Exceeds the step limit of one runbook, because the statistics combine several versions.
    private const int MaxSteps = 500;

    public async Task<RunbookStatistics> GetStatisticsAsync(
        TenantId tenant, string runbookId, DateTimeOffset since, ImmutableArray<TargetEnvironment> environments,
        IReadOnlyList<long>? visibleScopes, CancellationToken cancellationToken)
    {
        string[] environmentNames = [.. environments.Select(e => e.ToWireName())];
        var days = await QueryRowsAsync(SelectDailyStatsSql, ReadDailyStatistics, MaxCountedSessions + 1);
        var total = days[0].Numbers;
        return new()
        {
            RunbookId = runbookId,
            Since = since,
            Complete = total.Runs <= MaxCountedSessions,
            Total = total,
            Days = [.. days.Skip(1).Select(d => new DayNumbers(d.Day!.Value, d.Numbers))],
            Newest = await QueryRowsAsync(SelectNewestSql, ReadFinishedSession, MaxListedSessions),
            Steps = await QueryRowsAsync(SelectStepStatsSql, ReadStepStatistics, MaxSessionsForStepStats, MaxSteps),
        };

        Task<ImmutableArray<T>> QueryRowsAsync<T>(string statement, Func<NpgsqlDataReader, T> mapRow, params object[] limits) =>
            database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                    statement,
                    [tenant.Value, runbookId, since.UtcDateTime, environmentNames, AccessScopeSql.CreateParameter(visibleScopes), .. limits]),
            (reader, token) => ResultSetReader.ReadAllAsync(reader, mapRow, token),
            cancellationToken
        );
    }

    public async Task<IReadOnlyDictionary<string, RunbookActivity>> GetActivityAsync(
        TenantId tenant, IReadOnlyList<string> runbookIds, ImmutableArray<TargetEnvironment> environments,
        IReadOnlyList<long>? visibleScopes, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            SelectActivitySql, tenant.Value, runbookIds.ToArray(), environments.Select(e => e.ToWireName()).ToArray(),
            AccessScopeSql.CreateParameter(visibleScopes));
        var rows = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadActivity), cancellationToken);
        return rows.ToDictionary(StringComparer.Ordinal);
    }

    private static KeyValuePair<string, RunbookActivity> ReadActivity(NpgsqlDataReader row) => new(row.GetString(0), new(
        new(row.GetInt64(1)), WireNames<SessionState>.Parse(row.GetString(2)), new(row.GetDateTime(3)), row.GetInt32(4), row.GetInt32(5)));

    private static (DateOnly? Day, RunNumbers Numbers) ReadDailyStatistics(NpgsqlDataReader row) => (
        row.IsDBNull(0) ? null : row.GetFieldValue<DateOnly>(0),
        new(row.GetInt32(1), row.GetInt32(2), row.GetInt32(3), row.GetInt32(4), row.GetInt64OrNull(5), row.GetInt64OrNull(6)));

    private static EndedRun ReadFinishedSession(NpgsqlDataReader row) => new(
        new(row.GetInt64(0)), row.GetInt32(1), WireNames<SessionState>.Parse(row.GetString(2)), new(row.GetDateTime(3)), row.GetInt64(4),
        row.GetInt64(5));

    private static StepNumbers ReadStepStatistics(NpgsqlDataReader row) => new(
        row.GetInt32(0), row.GetString(1), row.GetInt32(2), row.GetInt32(3), row.GetInt32(4), row.GetInt64OrNull(5), row.GetInt64OrNull(6));
}
