using Cavra.Actors.Storage.Schema;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Rejects connection poolers in transaction or statement mode. Roles, prepared statements and locks belong to a connection, so such a
/// pooler would leak one client's role to another.
/// </summary>
internal static class ConnectionPoolerValidator
{
    // A pooler may give the second client a separate connection by chance, but is unlikely to do so on every attempt.
    private const int ProbeAttempts = 3;

    /// <summary>Verifies that each client connection keeps the same PostgreSQL backend.</summary>
    /// <exception cref="StorageStartException">A pooler switches backends between transactions.</exception>
    internal static async Task EnsureDedicatedConnectionAsync(string connectionString, CancellationToken cancellationToken)
    {
        await using var first = await DatabaseStartupChecker.OpenUnpooledAsync(connectionString, cancellationToken);
        // PostgreSQL reports its real backend process ID at login. A pooler reports none, or a synthetic one.
        if (await GetBackendProcessIdAsync(first, cancellationToken) == first.ProcessID) return;
        try
        {
            await using var second = await DatabaseStartupChecker.OpenUnpooledAsync(connectionString, cancellationToken);
            for (var n = 0; n < ProbeAttempts; n++)
            {
                var firstBackendId = await GetBackendProcessIdAsync(first, cancellationToken);
                await using var transaction = await second.BeginTransactionAsync(cancellationToken);
                if (await GetBackendProcessIdAsync(second, cancellationToken) == firstBackendId
                    || await GetBackendProcessIdAsync(first, cancellationToken) != firstBackendId)
                    throw CreateUnsupportedPoolerError(connectionString);
            }
        }
        catch (PostgresException e)
        {
            // A pooler in statement mode rejects transactions.
            throw CreateUnsupportedPoolerError(connectionString, e);
        }
    }

    private static StorageStartException CreateUnsupportedPoolerError(string connectionString, Exception? cause = null) => new(
        "database_pooler_unsuitable",
        $"A connection pooler at {DatabaseLocationFormatter.FormatLocation(connectionString)} uses a different server connection for each transaction, which Cavra does not "
            + "support. Connect directly to PostgreSQL, or use session pooling (PgBouncer: pool_mode = session). Cavra has its own small connection "
            + "pool.",
        cause);

    private static async Task<int> GetBackendProcessIdAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT pg_backend_pid()", connection);
        return (int)(await command.ExecuteScalarAsync(cancellationToken))!;
    }
}
