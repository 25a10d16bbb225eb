using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.Journal;

internal static partial class CommitLaneLog
{
    [LoggerMessage(3200, LogLevel.Warning, "Database write connection {Lane} to {Place} was lost, retrying: {Reason}")]
    internal static partial void LogAppendConnectionLost(this ILogger logger, int lane, string place, string reason);

    [LoggerMessage(3201, LogLevel.Information, "Database write connection {Lane} was restored")]
    internal static partial void LogAppendConnectionRestored(this ILogger logger, int lane);

    [LoggerMessage(3202, LogLevel.Error, "The database rejected the commit for run {SessionId} after event {Seq}: {SqlState} {Reason}")]
    internal static partial void LogCommitRejected(this ILogger logger, long sessionId, long seq, string sqlState, string reason);

    [LoggerMessage(3203, LogLevel.Critical, "Database write connection {Lane} failed with an internal error")]
    internal static partial void LogAppendLaneFailed(this ILogger logger, int lane, Exception error);
}
