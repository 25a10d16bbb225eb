using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Schedules;

/// <summary>Stores schedules in PostgreSQL. Serves both the schedule grains and API queries.</summary>
public sealed class ScheduleStore : IScheduleStore, IScheduleReader
{
    private const string SelectByNameSql = """
        SELECT schedule, decided_at, starting_for, runs, version, is_ticket_accepted, repeat_through
        FROM schedules WHERE tenant_id = $1 AND name = $2
        """;

    private const string SelectActiveSql = """
        SELECT schedule, decided_at, starting_for, tenant_id, version, is_ticket_accepted FROM schedules
        WHERE schedule -> 'paused' IS NULL OR json_typeof(schedule -> 'paused') = 'null'
        """;

    private const string InsertSql = """
        INSERT INTO schedules (tenant_id, name, version, schedule, decided_at, starting_for, runs)
        SELECT $1, $2, $4, $5::json, $6, $7::timestamptz, $8::json
        WHERE $3 = 0 AND (SELECT count(*) FROM schedules WHERE tenant_id = $1) < $9
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE schedules SET version = $4, schedule = $5::json, decided_at = $6, starting_for = $7::timestamptz, runs = $8::json,
            is_ticket_accepted = is_ticket_accepted AND schedule ->> 'runbook_id' = $5::json ->> 'runbook_id',
            repeat_through = $9::timestamptz
        WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1
        """;

    // Joins the sessions table for the run's state, because a schedule is not notified when its run finishes.
    private const string SelectSchedulesSql = """
        SELECT s.schedule, e.state, s.is_ticket_accepted FROM schedules s
        LEFT JOIN execution_sessions e ON e.tenant_id = s.tenant_id AND e.session_id = (s.schedule -> 'last_run' ->> 'session_id')::bigint
        WHERE s.tenant_id = $1 AND ($2::text IS NULL OR s.name = $2) ORDER BY s.name
        """;

    private const string SelectSessionsSql = """
        SELECT r.line, e.state FROM schedules s
        LEFT JOIN LATERAL json_array_elements(s.runs) WITH ORDINALITY AS r (line, n) ON true
        LEFT JOIN execution_sessions e ON e.tenant_id = s.tenant_id AND e.session_id = (r.line ->> 'session_id')::bigint
        WHERE s.tenant_id = $1 AND s.name = $2 ORDER BY r.n
        """;

    // Paused schedules need no reminder.
    private const string SelectWithoutReminderSql = """
        SELECT s.tenant_id, s.name FROM schedules s
        WHERE (s.schedule -> 'paused' IS NULL OR json_typeof(s.schedule -> 'paused') = 'null')
            AND NOT EXISTS (SELECT FROM orleans.orleansreminderstable r WHERE r.grainid = 'schedule/' || s.tenant_id || '/' || s.name)
        ORDER BY s.tenant_id, s.name LIMIT $1
        """;

    private const string FromScheduleSessionsSql = "FROM execution_sessions WHERE tenant_id = $1 AND source = 'schedule' AND source_name = $2";

    private readonly DatabaseExecutor _database;
    private readonly FencedWriter _write;

    internal ScheduleStore(DatabaseExecutor database) => (_database, _write) = (database, new(database));

    /// <inheritdoc/>
    public Task<StoredSchedule?> LoadScheduleAsync(TenantId tenant, string name) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectByNameSql, tenant.Value, name),
        async (rows, token) => await rows.ReadAsync(token)
            ? new StoredSchedule(
                tenant, ReadSchedule(rows, 5), rows.GetTimestampOrNull(1)!.Value, rows.GetTimestampOrNull(2),
                FromJson<ImmutableArray<ScheduleRun>>(rows.GetString(3)), rows.GetInt64(4))
            { RepeatThrough = rows.GetTimestampOrNull(6) }
            : null);

    /// <inheritdoc/>
    public Task<int> CountSchedulesAsync(TenantId tenant) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT count(*)::int FROM schedules WHERE tenant_id = $1", tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0);

    /// <inheritdoc/>
    public ValueTask<AppendOutcome> SaveScheduleAsync(
        StoredSchedule schedule, long expectedVersion, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        List<object?> parameters =
        [
            schedule.Tenant.Value, schedule.Schedule.Name, expectedVersion, schedule.RowVersion, ToJson(schedule.Schedule),
            schedule.ProcessedThrough.UtcDateTime,
            schedule.StartingOccurrence?.UtcDateTime, ToJson(schedule.History),
        ];
        parameters.Add(expectedVersion == 0 ? Schedule.MaxPerTenant : schedule.RepeatThrough?.UtcDateTime);
        return _write.ExecuteWriteAsync(schedule.Tenant.Value, expectedVersion == 0 ? InsertSql : UpdateSql, parameters, audit, outbox);
    }

    /// <inheritdoc/>
    public ValueTask<AppendOutcome> DeleteScheduleAsync(
        StoredSchedule schedule, AuditEntry audit, params IReadOnlyList<OutboxRow> outbox) => _write.ExecuteWriteAsync(
        schedule.Tenant.Value, "DELETE FROM schedules WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1",
        [schedule.Tenant.Value, schedule.Schedule.Name, schedule.RowVersion], [audit], outbox);

    /// <inheritdoc/>
    public Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string name) =>
        QuerySessionIdAsync(DatabaseExecutor.CreateCommand(
            $"SELECT session_id {FromScheduleSessionsSql} AND live AND NOT starts_with(ticket_id, $3) ORDER BY session_id DESC LIMIT 1",
            tenant.Value, name, Grant.DeferredTicketPrefix));

    /// <inheritdoc/>
    public Task<SessionId?> FindSessionByIdempotencyKeyAsync(TenantId tenant, string name, string key) =>
        QuerySessionIdAsync(
            DatabaseExecutor.CreateCommand($"SELECT session_id {FromScheduleSessionsSql} AND idempotency_key = $3 LIMIT 1", tenant.Value, name, key));

    /// <summary>Returns the active schedules of all tenants, without their history.</summary>
    public Task<IReadOnlyList<StoredSchedule>> ListActiveAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectActiveSql),
        DatabaseExecutor.CreateListReader(row => new StoredSchedule(
            new(row.GetString(3)), ReadSchedule(row, 5), row.GetTimestampOrNull(1)!.Value, row.GetTimestampOrNull(2), [], row.GetInt64(4))),
        cancellationToken);

    /// <summary>Returns the active schedules that have no Orleans reminder.</summary>
    public Task<IReadOnlyList<(TenantId Tenant, string Name)>> ListWithoutReminderAsync(int limit, CancellationToken cancellationToken) =>
        _database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectWithoutReminderSql, limit),
            DatabaseExecutor.CreateListReader(r => (new TenantId(r.GetString(0)), r.GetString(1))), cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<Schedule>> ListSchedulesAsync(TenantId tenant, CancellationToken cancellationToken) =>
        QuerySchedulesAsync(tenant, null, cancellationToken);

    /// <inheritdoc/>
    public async Task<Schedule?> FindByNameAsync(TenantId tenant, string name, CancellationToken cancellationToken) =>
        await QuerySchedulesAsync(tenant, name, cancellationToken) is [var schedule] ? schedule : null;

    /// <inheritdoc/>
    public Task<ImmutableArray<ScheduleRun>?> GetHistoryAsync(TenantId tenant, string name, CancellationToken cancellationToken) =>
        _database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectSessionsSql, tenant.Value, name), async (rows, token) =>
        {
            ImmutableArray<ScheduleRun>? runs = null;
            while (await rows.ReadAsync(token))
            {
                runs ??= [];
                if (rows.GetStringOrNull(0) is { } line) runs = runs.Value.Add(FromJson<ScheduleRun>(line) with { State = ReadSessionState(rows) });
            }

            return runs;
        }, cancellationToken);

    private Task<ImmutableArray<Schedule>> QuerySchedulesAsync(TenantId tenant, string? name, CancellationToken cancellationToken) =>
        _database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectSchedulesSql, tenant.Value, name),
            DatabaseExecutor.CreateArrayReader(row =>
        {
            var schedule = ReadSchedule(row, 2);
            return schedule.LastRun is { } run ? schedule with { LastRun = run with { State = ReadSessionState(row) } } : schedule;
        }), cancellationToken);

    private Task<SessionId?> QuerySessionIdAsync(NpgsqlBatchCommand command) => _database.QueryAsSystemAsync(
        command, async (rows, token) => await rows.ReadAsync(token) ? new SessionId(rows.GetInt64(0)) : (SessionId?)null);

    // A schedule that was stored without `cron_days` requires both day fields to match.
    private static Schedule ReadSchedule(NpgsqlDataReader rows, int ticketColumn)
    {
        var schedule = FromJson<Schedule>(rows.GetString(0)) with { IsTicketAccepted = rows.GetBoolean(ticketColumn) };
        return ScheduleRules.ApplyCronDaysDefault(schedule, schedule);
    }

    private static SessionState? ReadSessionState(NpgsqlDataReader rows) => WireNames<SessionState>.ParseOrNull(rows.GetStringOrNull(1));

    private static string ToJson<T>(T value) => JsonSerializer.Serialize(value, WireJson.Options);

    private static T FromJson<T>(string json) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;
}
