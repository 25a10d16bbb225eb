using Npgsql;

namespace Cavra.Actors.Bench.Load;

/// <summary>
/// PostgreSQL write counters. Unlike timings, they do not depend on machine load, and they indicate the long-term cost of sessions.
/// </summary>
/// <param name="WalBytes">Bytes of write-ahead log.</param>
/// <param name="Updates">The number of updated rows.</param>
/// <param name="HotUpdates">The number of updates that touched no index.</param>
internal sealed record DatabaseWriteCounters(double WalBytes, double Updates, double HotUpdates)
{
    /// <summary>Reads the current cumulative counters.</summary>
    internal static async Task<DatabaseWriteCounters> ReadAsync(string connectionString, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(connectionString);
        await using var command = source.CreateCommand(
            """
            SELECT pg_current_wal_insert_lsn() - '0/0'::pg_lsn, sum(n_tup_upd), sum(n_tup_hot_upd) FROM pg_stat_user_tables
            """
        );
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return new((double)reader.GetDecimal(0), (double)reader.GetDecimal(1), (double)reader.GetDecimal(2));
    }

    /// <summary>Returns the writes made between two readings.</summary>
    public static DatabaseWriteCounters operator -(DatabaseWriteCounters later, DatabaseWriteCounters earlier) =>
        new(later.WalBytes - earlier.WalBytes, later.Updates - earlier.Updates, later.HotUpdates - earlier.HotUpdates);
}
