using Cavra.Actors.Storage.Schema;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Rejects connection poolers in transaction or statement mode. Roles, prepared statements and locks belong to a connection, so such a
/// pooler would leak one client's role to another.
/// </summary>
internal static class PoolerCheck
{
    // A pooler may give the second client a separate connection by chance, but is unlikely to do so on every attempt.
    private const int Tries = 3;

    /// <summary>Verifies that each client connection keeps the same PostgreSQL backend.</summary>
    /// <exception cref="StorageStartException">A pooler switches backends between transactions.</exception>
    internal static async Task RequireOwnConnectionAsync(string connectionString, CancellationToken cancellationToken)
    {
        await using var first = await DatabaseCheck.OpenAsync(connectionString, cancellationToken);
        // PostgreSQL reports its real backend process ID at login. A pooler reports none, or a synthetic one.
        if (await ServerProcessAsync(first, cancellationToken) == first.ProcessID) return;
        try
        {
            await using var second = await DatabaseCheck.OpenAsync(connectionString, cancellationToken);
            for (var n = 0; n < Tries; n++)
            {
                var mine = await ServerProcessAsync(first, cancellationToken);
                await using var transaction = await second.BeginTransactionAsync(cancellationToken);
                if (await ServerProcessAsync(second, cancellationToken) == mine || await ServerProcessAsync(first, cancellationToken) != mine)
                    throw Refused(connectionString);
            }
        }
        catch (PostgresException e)
        {
            // A pooler in statement mode rejects transactions.
            throw Refused(connectionString, e);
        }
    }

    private static StorageStartException Refused(string connectionString, Exception? cause = null) => new(
        "database_pooler_unsuitable",
        $"A connection pooler at {DatabasePlace.Of(connectionString)} uses a different server connection for each transaction, which Cavra does not "
            + "support. Connect directly to PostgreSQL, or use session pooling (PgBouncer: pool_mode = session). Cavra has its own small connection "
            + "pool.",
        cause);

    private static async Task<int> ServerProcessAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT pg_backend_pid()", connection);
        return (int)(await command.ExecuteScalarAsync(cancellationToken))!;
    }
}
