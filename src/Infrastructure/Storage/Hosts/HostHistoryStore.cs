using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hosts;

/// <summary>Reads the per-host step history that session commits write.</summary>
internal sealed class HostHistoryStore(DatabaseExecutor database) : IHostHistoryReader
{
    private const string RollbackFailed = "h.rollback_failed IS TRUE";

    private const string Columns = $"""
        h.session_id, s.ticket_id, s.runbook_id, s.requested_by, s.environment, h.step_number, t.name, h.attempt, h.at, h.state, h.outcome, h.reason,
        h.exit_code, h.execution_ms, h.detail, {RollbackFailed}, h.is_read IS TRUE, t.{PhraseFallback.IsPreviewStepSql}
        """;

    // A failed step takes precedence, because the rollbacks of the run's earlier steps are newer than the failure.
    private const string SelectLatestSql = $"""
        SELECT {Columns}, h.host FROM (SELECT DISTINCT unnest($2::text[]) AS host) wanted
        CROSS JOIN LATERAL (
            SELECT * FROM (
                SELECT *, first_value(session_id) OVER (ORDER BY at DESC, session_id DESC) AS latest_session,
                    max(attempt) OVER (PARTITION BY session_id, step_number) AS last_attempt
                FROM (SELECT * FROM host_history WHERE tenant_id = $1 AND host = wanted.host ORDER BY at DESC, session_id DESC LIMIT 200) recent
            ) ranked
            WHERE session_id = latest_session AND attempt = last_attempt
            ORDER BY (state = 'failed' OR (state = 'rolled_back' AND outcome <> 'succeeded')) IS TRUE DESC, at DESC, step_number DESC LIMIT 1) h
        JOIN execution_sessions s USING (session_id) JOIN execution_steps t USING (session_id, step_number)
        """;

    private const string SelectPageSql = $"""
        SELECT {Columns}
        FROM host_history h JOIN execution_sessions s USING (session_id) JOIN execution_steps t USING (session_id, step_number)
        WHERE h.tenant_id = $1 AND h.host = $2
            AND (NOT $3 OR h.state = 'failed' OR (h.state = 'rolled_back' AND h.outcome <> 'succeeded') OR {RollbackFailed})
            AND ($4::timestamptz IS NULL OR (h.at, h.session_id, h.step_number, h.attempt) < ($4, $5, $6, $7))
        ORDER BY h.at DESC, h.session_id DESC, h.step_number DESC, h.attempt DESC LIMIT $8
        """;

    public async Task<Page<HostStep>> ListStepsAsync(
        TenantId tenant, string host, bool onlyFailed, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var key = PageCursorCodec.DecodeCursor(cursor, 4)?.Select(PageCursorCodec.ParseNumber).ToArray();
        if (key is [< 0, ..] || key?[0] > DateTime.MaxValue.Ticks) throw new BadCursorException();
        var before = key is null ? (DateTime?)null : new DateTime(key[0], DateTimeKind.Utc);
        var steps = await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                SelectPageSql, tenant.Value, host, onlyFailed, new NpgsqlParameter<DateTime?> { TypedValue = before },
                key?[1] ?? 0L, key?[2] ?? 0L, key?[3] ?? 0L, limit + 1),
            DatabaseExecutor.CreateListReader(ReadHostStep),
            cancellationToken);
        return PageCursorCodec.CreatePage(
            steps, limit, s => s, s => PageCursorCodec.EncodeCursor(s.At.UtcTicks, s.SessionId.Value, s.StepNumber, s.Attempt));
    }

    public async Task<IReadOnlyList<(string Host, HostStep Step)>> GetLatestStepsAsync(
        TenantId tenant, IReadOnlyList<string> hosts, CancellationToken cancellationToken) =>
        await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectLatestSql, tenant.Value, hosts.ToArray()),
            DatabaseExecutor.CreateListReader(row => (row.GetString(18), ReadHostStep(row))), cancellationToken);

    private static HostStep ReadHostStep(NpgsqlDataReader row) => new()
    {
        SessionId = new(row.GetInt64(0)),
        TicketId = row.GetString(1),
        RunbookId = row.GetString(2),
        RequestedBy = row.GetString(3),
        Environment = WireNames<TargetEnvironment>.Parse(row.GetString(4)),
        StepNumber = row.GetInt32(5),
        StepName = row.GetString(6),
        Attempt = row.GetInt32(7),
        At = new(row.GetDateTime(8)),
        State = WireNames<StepState>.Parse(row.GetString(9)),
        Outcome = row.GetStringOrNull(10) is { } outcome ? WireNames<StepOutcome>.Parse(outcome) : null,
        Reason = row.GetStringOrNull(11) is { } reason ? WireNames<StepReason>.Parse(reason) : null,
        ExitCode = row.IsDBNull(12) ? null : row.GetInt32(12),
        ExecutionMs = row.IsDBNull(13) ? null : row.GetInt64(13),
        Detail = row.GetStringOrNull(14),
        RollbackFailed = row.GetBoolean(15),
        IsRead = row.GetBoolean(16),
        IsGenerated = row.GetBoolean(17),
    };
}
