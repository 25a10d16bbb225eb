using Cavra.Actors.Identity;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Log messages of the session grain.</summary>
internal static partial class SessionLog
{
    [LoggerMessage(2041, LogLevel.Warning, "Run {SessionId}: could not read from the database; retrying shortly")]
    public static partial void LoadFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2042, LogLevel.Warning,
        "Run {SessionId}: another instance of the run's grain wrote after event {Seq}; deactivating this instance")]
    public static partial void Conflict(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(
        2043,
        LogLevel.Warning,
        "Run {SessionId}: the write after event {Seq} was not confirmed; reloading the run"
    )]
    public static partial void Unavailable(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(2044, LogLevel.Debug, "Run {SessionId}: removed an unreachable subscriber; it will need to resubscribe")]
    public static partial void FollowerRemoved(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2045, LogLevel.Warning, "Run {SessionId}: rejected the action because the audit log could not be written")]
    public static partial void AuditFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2046, LogLevel.Warning, "Run {SessionId}: a follow-up action failed and will be retried")]
    public static partial void EffectFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2047, LogLevel.Warning, "Run {SessionId}: a follow-up action was postponed: {Why}")]
    public static partial void EffectPutOff(ILogger log, SessionId sessionId, string why);
}
