using Cavra.Actors.Queries;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// A response stored under its idempotency key by the same statement that makes the change, so that the change never commits without the
/// key.
/// </summary>
/// <param name="Oldest">An existing key created before this time has expired and is overwritten.</param>
internal sealed record KeptAnswer(IdempotencyRecord Record, DateTimeOffset Oldest)
{
    /// <summary>
    /// Returns the SQL common table expression that stores the response in a <see cref="FencedWrite"/>, or an empty string if there is no
    /// response.
    /// </summary>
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
