using System.Data;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.SystemTests.History;

/// <summary>Reads session histories with plain SQL instead of the product's readers, so that a reader bug cannot hide a writer bug.</summary>
internal static class HistoryReader
{
    /// <summary>Reads every session in the database from one consistent snapshot.</summary>
    /// <param name="connectionString">A superuser's connection string, so that row-level security hides no rows.</param>
    public static async Task<IReadOnlyList<StoredSession>> ReadAsync(string connectionString)
    {
        await using var connection = new NpgsqlConnection(connectionString + ";Pooling=false;Options=-c default_transaction_read_only=on");
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        var plans = (
            await Rows(connection, "SELECT tenant_id, plan_digest, plan::text FROM session_plans", r =>
                (Key: (r.GetString(0), r.GetString(1)), Json: r.GetString(2))
            )
        ).ToDictionary(p => p.Key, p => JsonSerializer.Deserialize<SessionPlan>(p.Json, WireJson.Options)!);
        var events = (
            await Rows(
                connection,
                "SELECT session_id, tenant_id, event_id, step_number, event_type, payload::text, actor, worker_id, trace_id, created_at, hash, xmin::text::bigint FROM execution_events ORDER BY session_id, event_id",
                Event
            )
        ).ToLookup(e => e.Stored.SessionId);
        var steps = (
            await Rows(
                connection,
                "SELECT session_id, step_number, state, reason, outcome, attempt, exit_code, execution_ms, started_at, completed_at FROM execution_steps ORDER BY session_id, step_number",
                Step
            )
        ).ToLookup(s => s.Session, s => s.Row);
        var assignments = (
            await Rows(
                connection,
                "SELECT session_id, assignment_id, worker_id, attempt, status FROM agent_worker_assignments ORDER BY session_id, attempt",
                r =>
                    (Session: new SessionId(r.GetInt64(0)), Row: new AssignmentColumns(r.GetString(1), r.GetString(2), r.GetInt32(3), r.GetString(4)))
            )
        ).ToLookup(a => a.Session, a => a.Row);
        var approvals = (
            await Rows(connection, "SELECT session_id, approval_id, state, undecided, digest FROM approval_tasks ORDER BY session_id, ordinal", r =>
                (Session: new SessionId(r.GetInt64(0)), Row: new ApprovalColumns(r.GetString(1), r.GetString(2), r.GetBoolean(3), r.GetString(4)))
            )
        ).ToLookup(a => a.Session, a => a.Row);
        var audit = (
            await Rows(
                connection,
                "SELECT audit_id, at, actor, action, object, outcome, detail, xmin::text::bigint FROM audit_log ORDER BY audit_id",
                Audit
            )
        ).ToLookup(a => a.Object);
        return await Rows(
            connection,
            """
            SELECT session_id, tenant_id, ticket_id, plan_digest, state, reason, live, worker_id, transport_channel, current_step, last_event_seq, head_hash,
                assignment_retry_count, started_at, completed_at
            FROM execution_sessions ORDER BY session_id
            """, Session);

        StoredSession Session(NpgsqlDataReader r)
        {
            var id = new SessionId(r.GetInt64(0));
            var tasks = approvals[id].ToImmutableArray();
            // Splitting the packed rows of format 6 rewrites event 1, so treat everything before the split as one transaction.
            var first = events[id].FirstOrDefault()?.Transaction ?? 0;
            return new()
            {
                Tenant = new(r.GetString(1)),
                Plan = plans[(r.GetString(1), r.GetString(3))],
                Row = new()
                {
                    Id = id,
                    TicketId = r.GetString(2),
                    State = r.GetString(4),
                    Reason = Text(r, 5),
                    Live = r.GetBoolean(6),
                    WorkerId = Text(r, 7),
                    TransportChannel = Text(r, 8),
                    CurrentStep = Number(r, 9),
                    LastEventSeq = r.GetInt64(10),
                    HeadHash = [.. r.GetFieldValue<byte[]>(11)],
                    AssignmentRetryCount = r.GetInt32(12),
                    StartedAt = At(r, 13),
                    CompletedAt = At(r, 14),
                },
                Events = [.. events[id].Select(e => e with { Transaction = Math.Max(e.Transaction, first) })],
                Steps = [.. steps[id]],
                Assignments = [.. assignments[id]],
                Approvals = tasks,
                Audit =
                [
                    .. audit[$"session:{id}"].Concat(tasks.SelectMany(t => audit[t.Id])).OrderBy(a => a.At).ThenBy(a => a.Id)
                        .Select(a => a with { Transaction = Math.Max(a.Transaction, first) }),
                ],
            };
        }
    }

    private static EventRow Event(NpgsqlDataReader r) => new(
        new()
        {
            SessionId = new(r.GetInt64(0)),
            EventId = r.GetInt64(2),
            StepNumber = Number(r, 3),
            EventType = r.GetString(4),
            Payload = r.GetString(5),
            Actor = r.GetString(6),
            WorkerId = Text(r, 7),
            TraceId = Text(r, 8),
            CreatedAt = new(r.GetDateTime(9)),
            Hash = [.. r.GetFieldValue<byte[]>(10)],
        },
        r.GetString(1), r.GetInt64(11));

    private static (SessionId Session, StepColumns Row) Step(NpgsqlDataReader r) =>
        (
            new(r.GetInt64(0)),
            new(
                r.GetInt32(1),
                r.GetString(2),
                Text(r, 3),
                Text(r, 4),
                r.GetInt32(5),
                Number(r, 6),
                r.IsDBNull(7) ? null : r.GetInt64(7),
                At(r, 8),
                At(r, 9)
            )
        );

    private static AuditRow Audit(NpgsqlDataReader r) =>
        new(r.GetInt64(0), new(r.GetDateTime(1)), r.GetString(2), r.GetString(3), r.GetString(4), r.GetString(5), Text(r, 6), r.GetInt64(7));

    private static async Task<List<T>> Rows<T>(NpgsqlConnection connection, string statement, Func<NpgsqlDataReader, T> read)
    {
#pragma warning disable CA2100 // Constants of this file.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync()) rows.Add(read(reader));
        return rows;
    }

    private static string? Text(NpgsqlDataReader r, int column) => r.IsDBNull(column) ? null : r.GetString(column);

    private static int? Number(NpgsqlDataReader r, int column) => r.IsDBNull(column) ? null : r.GetInt32(column);

    private static DateTimeOffset? At(NpgsqlDataReader r, int column) => r.IsDBNull(column) ? null : new(r.GetDateTime(column));
}
