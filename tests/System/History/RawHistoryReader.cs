using System.Data;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.SystemTests.History;

/// <summary>Reads session histories with plain SQL instead of the product's readers, so that a reader bug cannot hide a writer bug.</summary>
internal static class RawHistoryReader
{
    /// <summary>Reads every session in the database from one consistent snapshot.</summary>
    /// <param name="connectionString">A superuser's connection string, so that row-level security hides no rows.</param>
    public static async Task<IReadOnlyList<RawSessionHistory>> ReadAllSessionsAsync(string connectionString)
    {
        await using var connection = new NpgsqlConnection(connectionString + ";Pooling=false;Options=-c default_transaction_read_only=on");
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        var plans = (
            await QueryRowsAsync(connection, "SELECT tenant_id, plan_digest, plan::text FROM session_plans", r =>
                (Key: (r.GetString(0), r.GetString(1)), Json: r.GetString(2))
            )
        ).ToDictionary(p => p.Key, p => JsonSerializer.Deserialize<SessionPlan>(p.Json, WireJson.Options)!);
        var events = (
            await QueryRowsAsync(
                connection,
                "SELECT session_id, tenant_id, event_id, step_number, event_type, payload::text, actor, worker_id, trace_id, created_at, hash, xmin::text::bigint FROM execution_events ORDER BY session_id, event_id",
                ReadEventRow
            )
        ).ToLookup(e => e.Stored.SessionId);
        var steps = (
            await QueryRowsAsync(
                connection,
                "SELECT session_id, step_number, state, reason, outcome, attempt, exit_code, execution_ms, started_at, completed_at FROM execution_steps ORDER BY session_id, step_number",
                ReadStepRow
            )
        ).ToLookup(s => s.Session, s => s.Row);
        var assignments = (
            await QueryRowsAsync(
                connection,
                "SELECT session_id, assignment_id, worker_id, attempt, status FROM agent_worker_assignments ORDER BY session_id, attempt",
                r =>
                    (Session: new SessionId(r.GetInt64(0)), Row: new AssignmentColumns(r.GetString(1), r.GetString(2), r.GetInt32(3), r.GetString(4)))
            )
        ).ToLookup(a => a.Session, a => a.Row);
        var approvals = (
            await QueryRowsAsync(connection, "SELECT session_id, approval_id, state, undecided, digest FROM approval_tasks ORDER BY session_id, ordinal", r =>
                (Session: new SessionId(r.GetInt64(0)), Row: new ApprovalColumns(r.GetString(1), r.GetString(2), r.GetBoolean(3), r.GetString(4)))
            )
        ).ToLookup(a => a.Session, a => a.Row);
        var audit = (
            await QueryRowsAsync(
                connection,
                "SELECT audit_id, at, actor, action, object, outcome, detail, xmin::text::bigint FROM audit_log ORDER BY audit_id",
                ReadAuditRow
            )
        ).ToLookup(a => a.Object);
        return await QueryRowsAsync(
            connection,
            """
            SELECT session_id, tenant_id, ticket_id, plan_digest, state, reason, live, worker_id, transport_channel, current_step, last_event_seq, head_hash,
                assignment_retry_count, started_at, completed_at, parent_id IS NOT NULL
            FROM execution_sessions ORDER BY session_id
            """, ReadSessionRow);

        RawSessionHistory ReadSessionRow(NpgsqlDataReader reader)
        {
            var id = new SessionId(reader.GetInt64(0));
            var tasks = approvals[id].ToImmutableArray();
            // Splitting the packed rows of format 6 rewrites event 1, so treat everything before the split as one transaction.
            var firstTransaction = events[id].FirstOrDefault()?.Transaction ?? 0;
            return new()
            {
                Tenant = new(reader.GetString(1)),
                Plan = plans[(reader.GetString(1), reader.GetString(3))],
                Row = new()
                {
                    Id = id,
                    TicketId = reader.GetString(2),
                    State = reader.GetString(4),
                    Reason = GetNullableString(reader, 5),
                    Live = reader.GetBoolean(6),
                    WorkerId = GetNullableString(reader, 7),
                    TransportChannel = GetNullableString(reader, 8),
                    CurrentStep = GetNullableInt32(reader, 9),
                    LastEventSeq = reader.GetInt64(10),
                    HeadHash = [.. reader.GetFieldValue<byte[]>(11)],
                    AssignmentRetryCount = reader.GetInt32(12),
                    StartedAt = GetNullableTimestamp(reader, 13),
                    CompletedAt = GetNullableTimestamp(reader, 14),
                    IsAdHocCommand = reader.GetBoolean(15),
                },
                Events = [.. events[id].Select(e => e with { Transaction = Math.Max(e.Transaction, firstTransaction) })],
                Steps = [.. steps[id]],
                Assignments = [.. assignments[id]],
                Approvals = tasks,
                Audit =
                [
                    .. audit[$"session:{id}"].Concat(tasks.SelectMany(t => audit[t.Id])).OrderBy(a => a.At).ThenBy(a => a.Id)
                        .Select(a => a with { Transaction = Math.Max(a.Transaction, firstTransaction) }),
                ],
            };
        }
    }

    private static EventRow ReadEventRow(NpgsqlDataReader reader) => new(
        new()
        {
            SessionId = new(reader.GetInt64(0)),
            EventId = reader.GetInt64(2),
            StepNumber = GetNullableInt32(reader, 3),
            EventType = reader.GetString(4),
            Payload = reader.GetString(5),
            Actor = reader.GetString(6),
            WorkerId = GetNullableString(reader, 7),
            TraceId = GetNullableString(reader, 8),
            CreatedAt = new(reader.GetDateTime(9)),
            Hash = [.. reader.GetFieldValue<byte[]>(10)],
        },
        reader.GetString(1), reader.GetInt64(11));

    private static (SessionId Session, StepColumns Row) ReadStepRow(NpgsqlDataReader reader) =>
        (
            new(reader.GetInt64(0)),
            new(
                reader.GetInt32(1),
                reader.GetString(2),
                GetNullableString(reader, 3),
                GetNullableString(reader, 4),
                reader.GetInt32(5),
                GetNullableInt32(reader, 6),
                reader.IsDBNull(7) ? null : reader.GetInt64(7),
                GetNullableTimestamp(reader, 8),
                GetNullableTimestamp(reader, 9)
            )
        );

    private static AuditRow ReadAuditRow(NpgsqlDataReader reader) =>
        new(reader.GetInt64(0), new(reader.GetDateTime(1)), reader.GetString(2), reader.GetString(3), reader.GetString(4), reader.GetString(5),
            GetNullableString(reader, 6), reader.GetInt64(7));

    private static async Task<List<T>> QueryRowsAsync<T>(NpgsqlConnection connection, string statement, Func<NpgsqlDataReader, T> read)
    {
#pragma warning disable CA2100 // Constants of this file.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync()) rows.Add(read(reader));
        return rows;
    }

    private static string? GetNullableString(NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetString(column);

    private static int? GetNullableInt32(NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetInt32(column);

    private static DateTimeOffset? GetNullableTimestamp(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : new(reader.GetDateTime(column));
}
