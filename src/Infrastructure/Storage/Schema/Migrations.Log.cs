using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.Schema;

internal static partial class SchemaMigratorLog
{
    [LoggerMessage(3000, LogLevel.Information, "Applied migration {Name}")]
    internal static partial void LogMigrationApplied(this ILogger logger, string name);

    [LoggerMessage(5519, LogLevel.Warning, "waiting for servers of an older data format to stop; upgrade or stop them: {Servers}")]
    internal static partial void LogWaitingForOlderServers(this ILogger logger, string servers);

    [LoggerMessage(5520, LogLevel.Information, "upgraded the data from format {From} to {To}; older servers can no longer start")]
    internal static partial void LogFormatRaised(this ILogger logger, int from, int to);

    [LoggerMessage(5521, LogLevel.Information, "creating index {Name} in the background; list queries that use it will be slow until it is ready")]
    internal static partial void LogCreatingIndex(this ILogger logger, string name);

    [LoggerMessage(5522, LogLevel.Information, "created index {Name} in {Seconds:0.0} s")]
    internal static partial void LogIndexCreated(this ILogger logger, string name, double seconds);

    [LoggerMessage(5523, LogLevel.Warning, "failed to create an index; list queries that use it will be slow until Cavra retries at the next startup")]
    internal static partial void LogIndexCreationFailed(this ILogger logger, Exception error);

    [LoggerMessage(5524, LogLevel.Information,
        "converting older events to one row per event in the background; until this finishes, query the every_event view for older runs")]
    internal static partial void LogRowSplitStarted(this ILogger logger);

    [LoggerMessage(5525, LogLevel.Information, "finished converting older events to one row per event")]
    internal static partial void LogRowSplitFinished(this ILogger logger);

    [LoggerMessage(5526, LogLevel.Warning, "failed to convert older events to one row per event; retrying in {Seconds:0} s")]
    internal static partial void LogRowSplitFailed(this ILogger logger, double seconds, Exception error);

    [LoggerMessage(5527, LogLevel.Warning,
        "run {SessionId} has a damaged row in execution_events, so its events were not converted; verify the run's evidence")]
    internal static partial void LogDamagedEventRow(this ILogger logger, long sessionId);
}
