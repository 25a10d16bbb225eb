using Cavra.Actors.Queries;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// A response stored under its idempotency key by the same statement that makes the change, so that the change never commits without the
/// key.
/// </summary>
/// <param name="ExpiryCutoff">An existing key created before this time has expired and is overwritten.</param>
internal sealed record IdempotentResponseRow(IdempotencyRecord Record, DateTimeOffset ExpiryCutoff)
{
    /// <summary>
    /// Returns the SQL common table expression that stores the response in a <see cref="FencedWriter"/>, or an empty string if there is no
    /// response.
    /// </summary>
    internal static string BuildInsertCte(IdempotentResponseRow? response, int tenantParameter, ref int nextParameter)
    {
        if (response is null) return "";
        var first = nextParameter;
        nextParameter += 7;
        return $"""
            , kept AS (
                INSERT INTO idempotency_keys AS k (tenant_id, key, route, body_digest, status, body, created_at)
                SELECT ${tenantParameter}, ${first}::text, ${first + 1}::text, ${first + 2}::text, ${first + 3}::integer, ${first + 4}::text, ${first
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
        foreach (var value in new object?[] { Record.Key, Record.Route, Record.BodyDigest, Record.Status, Record.Body, now,
            ExpiryCutoff.UtcDateTime })
            parameters.Add(new() { Value = value ?? DBNull.Value });
    }
}
