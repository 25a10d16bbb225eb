using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.Connections;

internal static partial class DatabaseServerLockLog
{
    [LoggerMessage(
        3060,
        LogLevel.Error,
        "Another server took over the database while this server could not reach it ({Place}). Stop one of the two servers, because they cannot see each other's workers"
    )]
    internal static partial void LogDatabaseTakenOver(this ILogger logger, string place);
}
