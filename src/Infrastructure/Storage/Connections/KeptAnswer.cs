using Cavra.Actors.Queries;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>A request's answer, kept under its key in the statement that makes the change: there is no change without its mark.</summary>
/// <param name="Oldest">A mark that is older stands for nothing any more and is replaced.</param>
internal sealed record KeptAnswer(IdempotencyRecord Record, DateTimeOffset Oldest)
{
    /// <summary>The part of a <see cref="FencedWrite"/>'s statement; nothing without an answer.</summary>
    internal static string Statement(KeptAnswer? kept, int tenant, ref int next)
    {
        if (kept is null) return "";
        var first = next;
        next += 7;
        return $"""
            , kept AS (
                INSERT INTO idempotency_keys AS k (tenant_id, key, route, body_digest, status, body, created_at)
                SELECT ${tenant}, ${first}::text, ${first + 1}::text, ${first + 2}::text, ${first + 3}::integer, ${first + 4}::text, ${first
                + 5}::timestamptz WHERE EXISTS (SELECT FROM won)
                ON CONFLICT (tenant_id, key) DO UPDATE SET
                    route = excluded.route, body_digest = excluded.body_digest, status = excluded.status, session_id = NULL, event_id = NULL, body = excluded.body, location = NULL,
                    created_at = excluded.created_at
                WHERE k.created_at < ${first + 6}::timestamptz
            )
            """;
    }

    internal void AddParameters(NpgsqlParameterCollection parameters, DateTime now)
    {
        foreach (var value in new object?[] { Record.Key, Record.Route, Record.BodyDigest, Record.Status, Record.Body, now, Oldest.UtcDateTime })
            parameters.Add(new() { Value = value ?? DBNull.Value });
    }
}
