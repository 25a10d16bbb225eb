namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

internal sealed partial class SessionFeeds
{
    [LoggerMessage(5201, LogLevel.Warning, "Session {SessionId}: the feed could not be compared with the table: {Reason}")]
    private partial void CheckFailed(long sessionId, string reason);

    [LoggerMessage(5202, LogLevel.Warning, "Session {SessionId}: it could not be told that nobody reads it here any more: {Reason}")]
    private partial void LeaveFailed(long sessionId, string reason);

    [LoggerMessage(5203, LogLevel.Warning, "Session {SessionId}: it cannot be followed for now, its events come from the table: {Reason}")]
    private partial void FollowFailed(long sessionId, string reason);
}
