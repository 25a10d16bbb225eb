using Cavra.Actors.Identity;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Log messages of the session grain.</summary>
internal static partial class SessionLog
{
    [LoggerMessage(2041, LogLevel.Warning, "Run {SessionId}: could not read from the database; retrying shortly")]
    public static partial void LogLoadFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2042, LogLevel.Warning,
        "Run {SessionId}: stopping a duplicate in-memory instance of this run because another instance has already saved events with sequence numbers above {Seq}")]
    public static partial void LogWriteConflict(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(
        2043,
        LogLevel.Warning,
        "Run {SessionId}: the database did not confirm the write of events with sequence numbers above {Seq}; reloading the run"
    )]
    public static partial void LogWriteNotConfirmed(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(2044, LogLevel.Debug, "Run {SessionId}: removed an unreachable subscriber; it will need to resubscribe")]
    public static partial void LogFollowerRemoved(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2045, LogLevel.Warning, "Run {SessionId}: rejected the action because the audit log could not be written")]
    public static partial void LogAuditFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2046, LogLevel.Warning, "Run {SessionId}: a follow-up action failed and will be retried")]
    public static partial void LogEffectFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2047, LogLevel.Warning, "Run {SessionId}: a follow-up action was postponed: {Why}")]
    public static partial void LogEffectPostponed(ILogger log, SessionId sessionId, string why);

    [LoggerMessage(2048, LogLevel.Warning, "Run {SessionId}: could not save the run's overview, so the run may take longer to open")]
    public static partial void LogOverviewNotSaved(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2049, LogLevel.Warning, "Run {SessionId}: could not read the run's stored overview, so its events are replayed instead")]
    public static partial void LogOverviewUnreadable(ILogger log, Exception e, SessionId sessionId);
}
