using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Workers;

internal static partial class WorkerLog
{
    [LoggerMessage(2001, LogLevel.Warning, "Worker {WorkerId}: rejected a registration with a different or removed key")]
    public static partial void LogCertificateMismatch(this ILogger logger, WorkerId workerId);

    [LoggerMessage(2002, LogLevel.Information, "Worker {WorkerId} disconnected ({Reason}) with {Sessions} active run(s)")]
    public static partial void LogChannelClosed(this ILogger logger, WorkerId workerId, string reason, int sessions);

    [LoggerMessage(2003, LogLevel.Warning, "Worker {WorkerId} is offline with {Sessions} active run(s)")]
    public static partial void LogWorkerOffline(this ILogger logger, WorkerId workerId, int sessions);

    [LoggerMessage(2004, LogLevel.Warning, "Worker {WorkerId} was declared lost, affecting {Sessions} run(s)")]
    public static partial void LogSessionsLost(this ILogger logger, WorkerId workerId, int sessions);

    [LoggerMessage(2005, LogLevel.Debug, "Worker {WorkerId}: could not send a message; treating the connection as closed")]
    public static partial void LogChannelFailed(this ILogger logger, Exception error, WorkerId workerId);

    [LoggerMessage(2006, LogLevel.Debug, "Worker {WorkerId}: could not send an internal notification")]
    public static partial void LogNotifyFailed(this ILogger logger, Exception error, WorkerId workerId);

    [LoggerMessage(2007, LogLevel.Warning, "Worker {WorkerId}: could not save its state")]
    public static partial void LogStateNotSaved(this ILogger logger, Exception error, WorkerId workerId);

    [LoggerMessage(2008, LogLevel.Warning, "Worker {WorkerId}: saving its state failed with outcome {Outcome}")]
    public static partial void LogSaveFailed(this ILogger logger, WorkerId workerId, AppendOutcome outcome);

    [LoggerMessage(2009, LogLevel.Warning, "Worker {WorkerId}: could not update its reminder")]
    public static partial void LogReminderFailed(this ILogger logger, Exception error, WorkerId workerId);

    [LoggerMessage(2010, LogLevel.Information, "Worker {WorkerId} connected ({Transport}) with {Sessions} active run(s)")]
    public static partial void LogChannelOpened(this ILogger logger, WorkerId workerId, TransportChannel transport, int sessions);
}
