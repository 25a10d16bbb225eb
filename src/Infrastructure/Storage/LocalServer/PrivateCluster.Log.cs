using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.LocalServer;

internal static partial class PrivatePostgresLog
{
    [LoggerMessage(3100, LogLevel.Information, "Creating the built-in PostgreSQL {Major} database in {Home}")]
    internal static partial void LogCreatingDatabase(this ILogger logger, int major, string home);

    [LoggerMessage(3101, LogLevel.Information, "The built-in PostgreSQL server is running: process {ProcessId}, socket {SocketDirectory}, files {Home}")]
    internal static partial void LogPostgresStarted(this ILogger logger, int processId, string socketDirectory, string home);

    [LoggerMessage(3102, LogLevel.Information,
        "Reusing the built-in PostgreSQL server that was still running: process {ProcessId}, socket {SocketDirectory}")]
    internal static partial void LogPostgresAdopted(this ILogger logger, int processId, string socketDirectory);

    [LoggerMessage(
        3103,
        LogLevel.Warning,
        "The built-in PostgreSQL server (process {ProcessId}) exited unexpectedly; restarting it, attempt {Attempt}"
    )]
    internal static partial void LogPostgresExited(this ILogger logger, int processId, int attempt);

    [LoggerMessage(3104, LogLevel.Error, "The built-in PostgreSQL server failed to restart: {Reason}")]
    internal static partial void LogPostgresRestartFailed(this ILogger logger, string reason);

    [LoggerMessage(3105, LogLevel.Information, "Private PostgreSQL stopped")]
    internal static partial void LogPostgresStopped(this ILogger logger);

    [LoggerMessage(3106, LogLevel.Warning, "{Note}")]
    internal static partial void LogFallbackLocation(this ILogger logger, string note);

    [LoggerMessage(3107, LogLevel.Warning, "Terminated processes {ProcessIds} left over from an earlier instance of the built-in PostgreSQL server")]
    internal static partial void LogOrphanProcessesKilled(this ILogger logger, string processIds);

    [LoggerMessage(3108, LogLevel.Warning,
        "The built-in PostgreSQL server did not stop in time and was shut down immediately. It will recover at the next startup")]
    internal static partial void LogImmediateShutdown(this ILogger logger);

    [LoggerMessage(5630, LogLevel.Warning, "Cannot truncate the built-in PostgreSQL server's log, so it will keep growing: {Reason}")]
    internal static partial void LogRotationFailed(this ILogger logger, string reason);

    [LoggerMessage(3109, LogLevel.Warning, "Cannot create the socket {Path}, which triage runbooks use to query the database: {Reason}")]
    internal static partial void LogTriageSocketFailed(this ILogger logger, string path, string reason);
}
