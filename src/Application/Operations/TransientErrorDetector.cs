using System.Data.Common;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Operations;

/// <summary>Identifies exceptions that indicate a temporary outage, after which the caller can retry.</summary>
public static class TransientErrorDetector
{
    /// <summary>Returns whether the exception, or an inner exception, is a database, Orleans or socket error or a timeout.</summary>
    public static bool IsTransient(Exception e) =>
        e is StoreUnavailableException or DbException or TimeoutException or OrleansException or System.Net.Sockets.SocketException
        // Orleans has no exception type for a call that times out while its grain's server is being replaced.
        || (e is OperationCanceledException && e.Message.Contains("expired before placement", StringComparison.Ordinal))
        || (e.InnerException is { } inner && IsTransient(inner));
}
