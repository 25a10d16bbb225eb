using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Workers;

internal sealed partial class AgentWorkerGrain
{
    [LoggerMessage(2001, LogLevel.Warning, "Worker {WorkerId}: rejected a registration with a different certificate")]
    private partial void LogCertificateMismatch(WorkerId workerId);

    [LoggerMessage(2002, LogLevel.Information, "Worker {WorkerId} disconnected ({Reason}) with {Sessions} active run(s)")]
    private partial void LogChannelClosed(WorkerId workerId, string reason, int sessions);

    [LoggerMessage(2003, LogLevel.Warning, "Worker {WorkerId} is offline with {Sessions} active run(s)")]
    private partial void LogWorkerOffline(WorkerId workerId, int sessions);

    [LoggerMessage(2004, LogLevel.Warning, "Worker {WorkerId} was declared lost, affecting {Sessions} run(s)")]
    private partial void LogSessionsLost(WorkerId workerId, int sessions);

    [LoggerMessage(2005, LogLevel.Debug, "Worker {WorkerId}: could not send a message; treating the connection as closed")]
    private partial void LogChannelFailed(Exception error, WorkerId workerId);

    [LoggerMessage(2006, LogLevel.Debug, "Worker {WorkerId}: could not send an internal notification")]
    private partial void LogNotifyFailed(Exception error, WorkerId workerId);

    [LoggerMessage(2007, LogLevel.Warning, "Worker {WorkerId}: could not save its state")]
    private partial void LogStateNotSaved(Exception error, WorkerId workerId);

    [LoggerMessage(2008, LogLevel.Warning, "Worker {WorkerId}: saving its state failed with outcome {Outcome}")]
    private partial void LogSaveFailed(WorkerId workerId, AppendOutcome outcome);

    [LoggerMessage(2009, LogLevel.Warning, "Worker {WorkerId}: could not update its reminder")]
    private partial void LogReminderFailed(Exception error, WorkerId workerId);

    [LoggerMessage(2010, LogLevel.Information, "Worker {WorkerId} connected ({Transport}) with {Sessions} active run(s)")]
    private partial void LogChannelOpened(WorkerId workerId, TransportChannel transport, int sessions);
}
