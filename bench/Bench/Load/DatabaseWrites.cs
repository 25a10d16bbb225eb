using Npgsql;

namespace Cavra.Actors.Bench.Load;

/// <summary>
/// PostgreSQL write counters. Unlike timings, they do not depend on machine load, and they indicate the long-term cost of sessions.
/// </summary>
/// <param name="Wal">Bytes of write-ahead log.</param>
/// <param name="Updates">The number of updated rows.</param>
/// <param name="InPage">The number of updates that touched no index.</param>
internal sealed record DatabaseWrites(double Wal, double Updates, double InPage)
{
    /// <summary>Reads the current cumulative counters.</summary>
    internal static async Task<DatabaseWrites> Read(string database, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var read = source.CreateCommand(
            """
            SELECT pg_current_wal_insert_lsn() - '0/0'::pg_lsn, sum(n_tup_upd), sum(n_tup_hot_upd) FROM pg_stat_user_tables
            """
        );
        await using var row = await read.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        return new((double)row.GetDecimal(0), (double)row.GetDecimal(1), (double)row.GetDecimal(2));
    }

    /// <summary>Returns the writes made between two readings.</summary>
    public static DatabaseWrites operator -(DatabaseWrites later, DatabaseWrites earlier) =>
        new(later.Wal - earlier.Wal, later.Updates - earlier.Updates, later.InPage - earlier.InPage);
}
