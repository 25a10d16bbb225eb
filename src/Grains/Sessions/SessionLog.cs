using Cavra.Actors.Identity;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>What a session's grain logs.</summary>
internal static partial class SessionLog
{
    [LoggerMessage(2041, LogLevel.Warning, "session {SessionId}: the store cannot be read; asked again soon")]
    public static partial void LoadFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2042, LogLevel.Warning, "session {SessionId}: another activation wrote after event {Seq}; this one deactivates")]
    public static partial void Conflict(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(
        2043,
        LogLevel.Warning,
        "session {SessionId}: the append after event {Seq} is not known to be durable; the session is loaded again"
    )]
    public static partial void Unavailable(ILogger log, SessionId sessionId, long seq);

    [LoggerMessage(2044, LogLevel.Debug, "session {SessionId}: a follower could not be reached and was removed; it subscribes again")]
    public static partial void FollowerRemoved(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2045, LogLevel.Warning, "session {SessionId}: the audit cannot be written; the action is refused")]
    public static partial void AuditFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2046, LogLevel.Warning, "session {SessionId}: an effect failed and is tried again")]
    public static partial void EffectFailed(ILogger log, Exception e, SessionId sessionId);

    [LoggerMessage(2047, LogLevel.Warning, "session {SessionId}: an effect is put off: {Why}")]
    public static partial void EffectPutOff(ILogger log, SessionId sessionId, string why);
}
