using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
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
    private const string SelectOne = """
        SELECT schedule, decided_at, starting_for, runs, version, either_day_of FROM schedules WHERE tenant_id = $1 AND name = $2
        """;

    private const string Insert = """
        INSERT INTO schedules (tenant_id, name, version, schedule, decided_at, starting_for, runs, either_day_of)
        SELECT $1, $2, $4, $5::json, $6, $7::timestamptz, $8::json, $9::text
        WHERE $3 = 0 AND (SELECT count(*) FROM schedules WHERE tenant_id = $1) < $10
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string Update = """
        UPDATE schedules SET version = $4, schedule = $5::json, decided_at = $6, starting_for = $7::timestamptz, runs = $8::json,
            either_day_of = $9::text
        WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1
        """;

    // Joins the sessions table for the run's state, because a schedule is not notified when its run finishes.
    private const string SelectSchedules = """
        SELECT s.schedule, e.state, s.either_day_of FROM schedules s
        LEFT JOIN execution_sessions e ON e.tenant_id = s.tenant_id AND e.session_id = (s.schedule -> 'last_run' ->> 'session_id')::bigint
        WHERE s.tenant_id = $1 AND ($2::text IS NULL OR s.name = $2) ORDER BY s.name
        """;

    private const string SelectRuns = """
        SELECT r.line, e.state FROM schedules s
        LEFT JOIN LATERAL json_array_elements(s.runs) WITH ORDINALITY AS r (line, n) ON true
        LEFT JOIN execution_sessions e ON e.tenant_id = s.tenant_id AND e.session_id = (r.line ->> 'session_id')::bigint
        WHERE s.tenant_id = $1 AND s.name = $2 ORDER BY r.n
        """;

    // Paused schedules need no reminder.
    private const string SelectLost = """
        SELECT s.tenant_id, s.name FROM schedules s
        WHERE (s.schedule -> 'paused' IS NULL OR json_typeof(s.schedule -> 'paused') = 'null')
            AND NOT EXISTS (SELECT FROM orleans.orleansreminderstable r WHERE r.grainid = 'schedule/' || s.tenant_id || '/' || s.name)
        ORDER BY s.tenant_id, s.name LIMIT $1
        """;

    private const string OfSchedule = "FROM execution_sessions WHERE tenant_id = $1 AND source = 'schedule' AND source_name = $2";

    private readonly DatabaseReads _database;
    private readonly FencedWrite _write;

    internal ScheduleStore(DatabaseReads database) => (_database, _write) = (database, new(database));

    /// <inheritdoc/>
    public Task<StoredSchedule?> Load(TenantId tenant, string name) => _database.AsSystemAsync(
        DatabaseReads.Sql(SelectOne, tenant.Value, name),
        async (rows, token) => await rows.ReadAsync(token)
            ? new StoredSchedule(
                tenant, ReadSchedule(rows, 5), rows.InstantOrNull(1)!.Value, rows.InstantOrNull(2),
                Read<ImmutableArray<ScheduleRun>>(rows.GetString(3)), rows.GetInt64(4))
            : null);

    /// <inheritdoc/>
    public Task<int> Count(TenantId tenant) => _database.AsSystemAsync(
        DatabaseReads.Sql("SELECT count(*)::int FROM schedules WHERE tenant_id = $1", tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0);

    /// <inheritdoc/>
    public ValueTask<AppendOutcome> Save(StoredSchedule schedule, long before, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        List<object?> parameters =
        [
            schedule.Tenant.Value, schedule.Schedule.Name, before, schedule.RowVersion, Text(schedule.Schedule), schedule.Decided.UtcDateTime,
            schedule.Starting?.UtcDateTime, Text(schedule.Runs),
            schedule.Schedule.CronDays == CronDays.Either ? schedule.Schedule.Cron : null,
        ];
        if (before == 0) parameters.Add(Schedule.MaxPerTenant);
        return _write.RunAsync(schedule.Tenant.Value, before == 0 ? Insert : Update, parameters, audit, outbox);
    }

    /// <inheritdoc/>
    public ValueTask<AppendOutcome> Remove(StoredSchedule schedule, AuditEntry audit) => _write.RunAsync(
        schedule.Tenant.Value, "DELETE FROM schedules WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1",
        [schedule.Tenant.Value, schedule.Schedule.Name, schedule.RowVersion], [audit]);

    /// <inheritdoc/>
    public Task<SessionId?> LiveRun(TenantId tenant, string name) =>
        Session(DatabaseReads.Sql($"SELECT session_id {OfSchedule} AND live ORDER BY session_id DESC LIMIT 1", tenant.Value, name));

    /// <inheritdoc/>
    public Task<SessionId?> RunOf(TenantId tenant, string name, string key) =>
        Session(DatabaseReads.Sql($"SELECT session_id {OfSchedule} AND idempotency_key = $3 LIMIT 1", tenant.Value, name, key));

    /// <summary>Returns the active schedules that have no Orleans reminder.</summary>
    public Task<IReadOnlyList<(TenantId Tenant, string Name)>> WithoutReminder(int limit, CancellationToken cancellationToken) =>
        _database.AsSystemAsync(
            DatabaseReads.Sql(SelectLost, limit), DatabaseReads.ListOf(r => (new TenantId(r.GetString(0)), r.GetString(1))), cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<Schedule>> List(TenantId tenant, CancellationToken cancellationToken) => Schedules(tenant, null, cancellationToken);

    /// <inheritdoc/>
    public async Task<Schedule?> Find(TenantId tenant, string name, CancellationToken cancellationToken) =>
        await Schedules(tenant, name, cancellationToken) is [var schedule] ? schedule : null;

    /// <inheritdoc/>
    public Task<ImmutableArray<ScheduleRun>?> Runs(TenantId tenant, string name, CancellationToken cancellationToken) =>
        _database.AsTenantAsync(tenant, DatabaseReads.Sql(SelectRuns, tenant.Value, name), async (rows, token) =>
        {
            ImmutableArray<ScheduleRun>? runs = null;
            while (await rows.ReadAsync(token))
            {
                runs ??= [];
                if (rows.TextOrNull(0) is { } line) runs = runs.Value.Add(Read<ScheduleRun>(line) with { State = StateOf(rows) });
            }

            return runs;
        }, cancellationToken);

    private Task<ImmutableArray<Schedule>> Schedules(TenantId tenant, string? name, CancellationToken cancellationToken) =>
        _database.AsTenantAsync(tenant, DatabaseReads.Sql(SelectSchedules, tenant.Value, name), DatabaseReads.ArrayOf(row =>
        {
            var schedule = ReadSchedule(row, 2);
            return schedule.LastRun is { } run ? schedule with { LastRun = run with { State = StateOf(row) } } : schedule;
        }), cancellationToken);

    private Task<SessionId?> Session(NpgsqlBatchCommand command) => _database.AsSystemAsync(
        command, async (rows, token) => await rows.ReadAsync(token) ? new SessionId(rows.GetInt64(0)) : (SessionId?)null);

    // Older servers omit the cron day-matching mode from the JSON but leave the `either_day_of` column unchanged, so restore the mode from
    // that column.
    private static Schedule ReadSchedule(NpgsqlDataReader rows, int eitherDayOf)
    {
        var schedule = Read<Schedule>(rows.GetString(0));
        if (schedule.Cron is { } cron && rows.TextOrNull(eitherDayOf) == cron) schedule = schedule with { CronDays = CronDays.Either };
        return ScheduleRules.WithCronDays(schedule, schedule);
    }

    private static SessionState? StateOf(NpgsqlDataReader rows) => WireNames<SessionState>.ParseOrNull(rows.TextOrNull(1));

    private static string Text<T>(T value) => JsonSerializer.Serialize(value, WireJson.Options);

    private static T Read<T>(string json) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;
}
