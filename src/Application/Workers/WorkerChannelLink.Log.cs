using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Workers;

public sealed partial class WorkerChannelLink
{
    [LoggerMessage(5301, LogLevel.Warning, "Rejected a message from worker {WorkerId}: {Reason}")]
    private partial void LogFrameRejected(string workerId, string reason);

    [LoggerMessage(5302, LogLevel.Error, "Worker {WorkerId}: failed to deliver messages to run {SessionId}")]
    private partial void LogReportFailed(Exception e, string workerId, long sessionId);

    [LoggerMessage(5303, LogLevel.Warning, "Worker {WorkerId}: run {SessionId} is unreachable, so its messages are queued: {Reason}")]
    private partial void LogReportRetrying(string workerId, long sessionId, string reason);
}
