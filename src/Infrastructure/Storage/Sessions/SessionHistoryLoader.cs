using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Loads the plan and events from which a session's state is rebuilt.</summary>
internal sealed class SessionHistoryLoader(
    DatabaseExecutor database, StoredPlanCache plans, Func<SessionHistory, Task<SessionHistory>> decrypt, CommitWitness? witness)
{
    // Sessions run one step at a time, so output events are contiguous. Replay needs only the last chunk of each sequence to know how far
    // the output got.
    private const string SelectEventsSql = $"""
        SELECT {StoredEventRowMapper.Columns} FROM (
            SELECT {StoredEventRowMapper.Columns}, lead(event_type) OVER (ORDER BY event_id) AS following
            FROM execution_events WHERE session_id = $1 AND event_id <= $2
        ) e
        WHERE event_type <> '{EventTypes.StepOutput}' OR following IS DISTINCT FROM '{EventTypes.StepOutput}'
        ORDER BY event_id
        """;

    // A run that waited for approval in a backup keeps waiting, because its approvers see the restore's warning.
    private const string SelectRestoreSql = $"""
        SELECT comment_id FROM (
            SELECT comment_id, created_at FROM run_comments WHERE tenant_id = $1 AND session_id = $2 AND comment_id LIKE '{RestoreNames.IdPrefix}%'
            ORDER BY comment_seq DESC LIMIT 1
        ) c
        WHERE comment_id LIKE '%{WitnessStore.IdSuffix}' OR NOT EXISTS (
            SELECT FROM approval_tasks a WHERE a.session_id = $2 AND a.requested_at < c.created_at AND (a.undecided OR a.resolved_at >= c.created_at))
        """;

    internal const string StaticRowColumns = """
        tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode, environment, environment_profile,
        sandbox_profile, idempotency_key, requested_by, created_at
        """;

    internal const string HasEventsSql = "coalesce(retention_stage, '') NOT IN ('removing_events', 'events_removed')";

    private const string SelectStaticRowSql = $"SELECT {StaticRowColumns} FROM execution_sessions WHERE session_id = $1 AND {HasEventsSql}";

    /// <summary>
    /// Loads a session's history up to the given event. Returns null if the session does not exist or retention deleted its events.
    /// </summary>
    internal async Task<SessionHistory?> LoadHistoryAsync(SessionId session, long upTo = long.MaxValue)
    {
        // These columns are immutable, so they need not be read in the same snapshot as the events.
        if (await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectStaticRowSql, session.Value), ReadStaticRowAsync) is not var (tenant, row))
            return null;
        return await LoadHistoryAsync(session, tenant, row, upTo);
    }

    /// <summary>Loads the history of a session whose row has already been read.</summary>
    internal async Task<SessionHistory> LoadHistoryAsync(SessionId session, TenantId tenant, SessionStaticRow row, long upTo = long.MaxValue)
    {
        var plan = await plans.GetPlanAsync(tenant, row.PlanDigest);
        var events = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectEventsSql, session.Value, upTo),
            (reader, token) => StoredEventRowMapper.ReadEventRangeAsync(reader, session, 0, upTo, token));
        var history = await decrypt(new(tenant, plan, row, events));
        var isActive = events is [.., { EventType: not (EventTypes.SessionCompleted or EventTypes.SessionFailed or EventTypes.SessionCancelled) }];
        if (upTo != long.MaxValue || !isActive) return history;

        // A grain also acts on a commit whose response it never got.
        witness?.RecordHead(session, events[^1].EventId, isOwnCommit: false);
        var restoreId = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectRestoreSql, tenant.Value, session.Value),
            static async (reader, token) => await reader.ReadAsync(token) ? reader.GetString(0) : null);
        return history with { RestoreId = restoreId };
    }

    /// <summary>Builds a history from all of a session's events. It skips the same output events as <see cref="SelectEventsSql"/>.</summary>
    internal async Task<SessionHistory> BuildHistoryAsync(TenantId tenant, SessionStaticRow row, IReadOnlyList<StoredEvent> events)
    {
        var needed = events.Where((e, n) => e.EventType != EventTypes.StepOutput || events.ElementAtOrDefault(n + 1)?.EventType != e.EventType);
        return await decrypt(new(tenant, await plans.GetPlanAsync(tenant, row.PlanDigest), row, [.. needed]));
    }

    /// <summary>Returns the sequence number of the session's last event, or 0 if the session does not exist.</summary>
    internal Task<long> GetLastSequenceAsync(SessionId session) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT last_event_seq FROM execution_sessions WHERE session_id = $1", session.Value),
        static async (reader, token) => await reader.ReadAsync(token) ? reader.GetInt64(0) : 0);

    private static async Task<(TenantId Tenant, SessionStaticRow Row)?> ReadStaticRowAsync(
        NpgsqlDataReader reader, CancellationToken cancellationToken) => await reader.ReadAsync(cancellationToken) ? ReadStaticRow(reader) : null;

    /// <summary>Maps a row that starts with <see cref="StaticRowColumns"/>.</summary>
    internal static (TenantId Tenant, SessionStaticRow Row) ReadStaticRow(NpgsqlDataReader reader)
    {
        return (new(reader.GetString(0)), new()
        {
            TicketId = reader.GetString(1),
            RunbookId = reader.GetString(2),
            RunbookVersion = reader.GetInt32(3),
            RunbookDigest = reader.GetString(4),
            PlanDigest = reader.GetString(5),
            ValidationMode = WireNames<ValidationMode>.Parse(reader.GetString(6)),
            Environment = WireNames<TargetEnvironment>.Parse(reader.GetString(7)),
            EnvironmentProfile = WireNames<EnvironmentProfile>.Parse(reader.GetString(8)),
            SandboxProfile = reader.GetString(9),
            IdempotencyKey = reader.GetStringOrNull(10),
            RequestedBy = reader.GetString(11),
            CreatedAt = new(reader.GetDateTime(12)),
        });
    }
}
