using System.Data.Common;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Operations;

/// <summary>Which exceptions mean that something needed is away for the moment, so that the caller may try again.</summary>
public static class Outage
{
    /// <summary>Database, grain host, or an answer that did not come in time.</summary>
    public static bool Is(Exception e) =>
        e is StoreUnavailableException or DbException or TimeoutException or OrleansException or System.Net.Sockets.SocketException
        || (e.InnerException is { } inner && Is(inner));
}
