using System.Net.Sockets;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>Classifies a failed database call so that the caller can decide whether to retry.</summary>
internal enum DatabaseFaultKind
{
    /// <summary>The server rejected the statement. A retry would fail again.</summary>
    Rejected,

    /// <summary>The transaction conflicted with a concurrent one and can be retried.</summary>
    Collision,

    /// <summary>The server is unreachable or cannot write. The statement may or may not have been committed.</summary>
    Unavailable,
}

internal static class DatabaseFaultClassifier
{
    internal static bool IsDatabaseError(Exception error)
        => error is NpgsqlException or SocketException or IOException or TimeoutException or OperationCanceledException || IsBrokenReader(error);

    // Npgsql 10.0 occasionally throws these exceptions when the server dies while a result is being read.
    private static bool IsBrokenReader(Exception error)
        => error is NullReferenceException or ObjectDisposedException && error.Source == typeof(NpgsqlException).Assembly.GetName().Name;

    internal static DatabaseFaultKind ClassifyException(Exception error)
        => error is PostgresException e ? ClassifySqlState(e.SqlState) : DatabaseFaultKind.Unavailable;

    internal static DatabaseFaultKind ClassifySqlState(string sqlState) =>
        sqlState switch
        {
            PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.DeadlockDetected or PostgresErrorCodes.LockNotAvailable =>
                DatabaseFaultKind.Collision,
            // A lost race for a unique key that the fence does not cover. The retry sees the winning row and handles it.
            PostgresErrorCodes.UniqueViolation => DatabaseFaultKind.Collision,
            PostgresErrorCodes.ReadOnlySqlTransaction => DatabaseFaultKind.Unavailable,
            // SQLSTATE classes: 08 connection, 53 resources (disk full), 57 operator intervention (shutdown, timeout), 58 system error, XX
            // corruption, 28 authentication, 3D missing database.
            _ => sqlState[..2] is "08" or "53" or "57" or "58" or "XX" or "28" or "3D" ? DatabaseFaultKind.Unavailable : DatabaseFaultKind.Rejected,
        };
}
