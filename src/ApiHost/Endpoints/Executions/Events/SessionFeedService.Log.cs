namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

internal sealed partial class SessionFeedService
{
    [LoggerMessage(5201, LogLevel.Warning, "Run {SessionId}: failed to check the database for missed events: {Reason}")]
    private partial void LogReconcileFailed(long sessionId, string reason);

    [LoggerMessage(5202, LogLevel.Warning, "Run {SessionId}: failed to unsubscribe from live events: {Reason}")]
    private partial void LogUnsubscribeFailed(long sessionId, string reason);

    [LoggerMessage(5203, LogLevel.Warning, "Run {SessionId}: live events are unavailable; polling the database instead: {Reason}")]
    private partial void LogSubscribeFailed(long sessionId, string reason);
}
