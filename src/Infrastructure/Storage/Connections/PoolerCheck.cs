using Cavra.Actors.Storage.Schema;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Refuses a connection pooler that gives a client another server connection for each transaction: roles, prepared statements and locks belong to a
/// connection, so one client's role would be another's.
/// </summary>
internal static class PoolerCheck
{
    // A pooler may happen to give the second client a connection of its own; it hardly does so each time.
    private const int Tries = 3;

    /// <exception cref="StorageStartException">The pooler does not keep a client's connection.</exception>
    internal static async Task RequireOwnConnectionAsync(string connectionString, CancellationToken cancellationToken)
    {
        await using var first = await DatabaseCheck.OpenAsync(connectionString, cancellationToken);
        // PostgreSQL names its own process at the login; a pooler names none, or its own idea of one.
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
            // One that takes each statement by itself refuses transactions.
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
