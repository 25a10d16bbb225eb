using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Determines why appends failed the fence, and whether an append whose response was lost had already been committed.</summary>
internal static class FenceFailureResolver
{
    private static readonly string LookupSql = BuildLookupSql();

    /// <summary>Returns the result of each append. A null result means that the append can be retried.</summary>
    internal static async Task<Dictionary<PendingCommit, AppendResult?>> ResolveOutcomesAsync(
        NpgsqlConnection connection, IReadOnlyList<PendingCommit> fencedOut, CancellationToken cancellationToken)
    {
        var rows = new FenceLookupRowSet();
        for (var n = 0; n < fencedOut.Count; n++) rows.Add((n, fencedOut[n]));
        await using var command = new NpgsqlCommand(LookupSql, connection);
        rows.AddParameters(command.Parameters);
        var outcomes = new Dictionary<PendingCommit, AppendResult?>(fencedOut.Count);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            var pending = fencedOut[(int)reader.GetInt64(0)];
            outcomes[pending] = ResolveOutcome(pending, reader);
        }
        return outcomes;
    }

    private static AppendResult? ResolveOutcome(PendingCommit pending, NpgsqlDataReader reader)
    {
        var storedSeq = reader.GetInt64OrNull(1);
        var hashMatches = !reader.IsDBNull(2) && pending.HeadHash is { } headHash && reader.GetFieldValue<byte[]>(2).AsSpan().SequenceEqual(headHash);
        if (pending.IsInDoubt && hashMatches) return new(AppendOutcome.Committed);
        if (!reader.IsDBNull(4))
            return new(AppendOutcome.KeyUsed, EarlierRequest: new(
                pending.Commit.Idempotency!.Key, reader.GetString(4), reader.GetString(5), reader.GetInt32(6),
                reader.IsDBNull(7) ? null : new SessionId(reader.GetInt64(7)), reader.IsDBNull(8) ? null : reader.GetInt64(8),
                reader.IsDBNull(9) ? null : reader.GetString(9), reader.IsDBNull(10) ? null : reader.GetString(10)));
        if (pending.IsCreate)
        {
            if (storedSeq is not null) return new(AppendOutcome.Conflict);
            return reader.IsDBNull(3) ? null : new AppendResult(AppendOutcome.TicketBusy, new SessionId(reader.GetInt64(3)));
        }
        // A lock was released after the session acquired it, so the session must acquire it and decide again.
        if (!pending.Commit.RequiredLocks.IsEmpty) return new(AppendOutcome.Conflict);
        return storedSeq == pending.Commit.ExpectedSeq ? null : new AppendResult(AppendOutcome.Conflict);
    }

    private static string BuildLookupSql()
    {
        var nextParameter = 1;
        return $"""
            SELECT q.n, s.last_event_seq, e.hash, t.session_id, k.route, k.body_digest, k.status, k.session_id, k.event_id, k.body, k.location
            FROM {new FenceLookupRowSet().BuildUnnestSql("q", ref nextParameter)}
            LEFT JOIN LATERAL (
                SELECT p.last_event_seq FROM execution_sessions p
                WHERE p.session_id = q.session_id AND p.tenant_id IS NOT DISTINCT FROM q.tenant_id LIMIT 1) s ON true
            LEFT JOIN execution_events e ON e.session_id = q.session_id AND e.event_id = q.new_seq
            LEFT JOIN LATERAL (
                SELECT o.session_id FROM execution_sessions o
                WHERE o.tenant_id = q.tenant_id AND o.ticket_id = q.ticket_id AND o.live AND (o.parent_id IS NULL OR q.parent_id IS NOT NULL)
                LIMIT 1) t ON true
            LEFT JOIN idempotency_keys k ON k.tenant_id = q.tenant_id AND k.key = q.key
            """;
    }

    private sealed class FenceLookupRowSet : SqlRowSet<(int Number, PendingCommit Pending)>
    {
        internal FenceLookupRowSet()
        {
            AddBigintColumn("n", q => (long)q.Number);
            AddBigintColumn("session_id", q => q.Pending.Commit.Session.Value);
            AddBigintColumn("new_seq", q => q.Pending.NewSeq);
            AddTextColumn("tenant_id", q => q.Pending.Commit.Tenant.Value);
            AddTextColumn("ticket_id", q => q.Pending.Commit.Row.Static?.TicketId);
            AddTextColumn("key", q => q.Pending.Commit.Idempotency?.Key);
            // Child runs of an investigation do not block another run for the same ticket. They conflict only if the index from earlier
            // releases still exists.
            AddBigintColumn("parent_id", q => q.Pending.Commit.Row.Static?.ParentId?.Value);
        }
    }
}
