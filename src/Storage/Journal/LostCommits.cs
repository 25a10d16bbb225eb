using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Finds out why appends did not pass the fence, and whether those whose answer was lost had passed it the first time.</summary>
internal static class LostCommits
{
    private static readonly string Statement = Compose();

    /// <summary>The outcome of each; null where nothing speaks against trying again.</summary>
    internal static async Task<Dictionary<PendingCommit, AppendResult?>> JudgeAsync(
        NpgsqlConnection connection, IReadOnlyList<PendingCommit> lost, CancellationToken cancellationToken)
    {
        var rows = new Question();
        for (var n = 0; n < lost.Count; n++) rows.Add((n, lost[n]));
        await using var command = new NpgsqlCommand(Statement, connection);
        rows.AddParameters(command.Parameters);
        var outcomes = new Dictionary<PendingCommit, AppendResult?>(lost.Count);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            var pending = lost[(int)reader.GetInt64(0)];
            outcomes[pending] = Judge(pending, reader);
        }
        return outcomes;
    }

    private static AppendResult? Judge(PendingCommit pending, NpgsqlDataReader reader)
    {
        var storedSeq = reader.BigintOrNull(1);
        if (pending.InDoubt && IsStored(pending, reader)) return new(AppendOutcome.Committed);
        if (!reader.IsDBNull(4))
            return new(AppendOutcome.KeyUsed, Earlier: new(
                pending.Commit.Idempotency!.Key, reader.GetString(4), reader.GetString(5), reader.GetInt32(6),
                reader.IsDBNull(7) ? null : new SessionId(reader.GetInt64(7)), reader.IsDBNull(8) ? null : reader.GetInt64(8),
                reader.IsDBNull(9) ? null : reader.GetString(9), reader.IsDBNull(10) ? null : reader.GetString(10)));
        if (pending.IsCreate)
        {
            if (storedSeq is not null) return new(AppendOutcome.Conflict);
            return reader.IsDBNull(3) ? null : new AppendResult(AppendOutcome.TicketBusy, new SessionId(reader.GetInt64(3)));
        }

        if (storedSeq != pending.Commit.ExpectedSeq) return new(AppendOutcome.Conflict);
        pending.UsesHead = reader.GetBoolean(2);
        return null;
    }

    private static bool IsStored(PendingCommit pending, NpgsqlDataReader reader)
    {
        const int EventColumns = 11;
        return !reader.IsDBNull(EventColumns) && pending.HeadHash is { } mine
            && StoredEvents.Read(reader, pending.Commit.Session, EventColumns).Any(e => e.Hash.AsSpan().SequenceEqual(mine));
    }

    private static string Compose()
    {
        var next = 1;
        return $"""
            SELECT q.n, s.last_event_seq, s.has_head, t.session_id, k.route, k.body_digest, k.status, k.session_id, k.event_id, k.body, k.location, e.*
            FROM {new Question().Unnest("q", ref next)}
            LEFT JOIN LATERAL (
                SELECT * FROM session_positions p WHERE p.session_id = q.session_id AND p.tenant_id IS NOT DISTINCT FROM q.tenant_id LIMIT 1) s ON true
            LEFT JOIN LATERAL (
                SELECT {StoredEvents.Columns} FROM execution_events
                WHERE q.in_doubt AND session_id = q.session_id AND event_id <= q.new_seq ORDER BY event_id DESC LIMIT 1) e ON true
            LEFT JOIN LATERAL (
                SELECT o.session_id FROM execution_sessions o
                WHERE o.tenant_id = q.tenant_id AND o.ticket_id = q.ticket_id AND o.live AND (o.parent_id IS NULL OR q.parent_id IS NOT NULL)
                LIMIT 1) t ON true
            LEFT JOIN idempotency_keys k ON k.tenant_id = q.tenant_id AND k.key = q.key
            """;
    }

    private sealed class Question : RowSet<(int Number, PendingCommit Pending)>
    {
        internal Question()
        {
            Bigint("n", q => (long)q.Number);
            Bigint("session_id", q => q.Pending.Commit.Session.Value);
            Bigint("new_seq", q => q.Pending.NewSeq);
            Boolean("in_doubt", q => q.Pending.InDoubt);
            Text("tenant_id", q => q.Pending.Commit.Tenant.Value);
            Text("ticket_id", q => q.Pending.Commit.Row.Static?.TicketId);
            Text("key", q => q.Pending.Commit.Idempotency?.Key);
            // Runs below an investigation keep nobody from a run of the ticket. Only where the index of earlier releases is still there do they meet.
            Bigint("parent_id", q => q.Pending.Commit.Row.Static?.ParentId?.Value);
        }
    }
}
