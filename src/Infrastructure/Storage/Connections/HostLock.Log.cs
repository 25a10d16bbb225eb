using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.Connections;

internal static partial class HostLockLog
{
    [LoggerMessage(
        3060,
        LogLevel.Error,
        "Another host took the database while this one could not reach it ({Place}). Stop one of the two: neither knows the other's workers"
    )]
    internal static partial void DatabaseShared(this ILogger logger, string place);
}
