using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Checks whether a notification about a waiting run is still true when it is due. Some are queued in advance, and retries can change the
/// order of the others.
/// </summary>
internal sealed class RunWaitChecker(Func<ISessionReader> getSessions, IGrainFactory grains)
{
    // A session records few events while it waits. Beyond this limit, an unnecessary notification is better than a missing one.
    private const int MaxEventsToScan = 200;

    /// <summary>Returns whether later events of the run make the notification wrong.</summary>
    /// <param name="tracksIncidents">Whether the provider keeps one incident per run, so that a late message would reopen or close it.</param>
    public async Task<bool> IsOutdatedAsync(DueNotification notification, bool tracksIncidents, CancellationToken cancellationToken)
    {
        Func<StoredEvent, bool>? supersedes = notification.EventType switch
        {
            NotificationEventTypes.QuestionReminder => IsStateTransition,
            NotificationEventTypes.SessionPaused or NotificationEventTypes.QuestionAsked when tracksIncidents => IsStateTransition,
            NotificationEventTypes.SessionQueued when IsLockWait(notification) => EndsLockWait,
            NotificationEventTypes.SessionQueued => e => e.EventType == EventTypes.SessionAssigned || IsStateTransition(e),
            NotificationEventTypes.IncidentResolved => IsNewProblem,
            _ => null,
        };
        if (supersedes is null) return false;
        var payload = JsonElement.Parse(notification.PayloadJson);
        if (!payload.TryGetProperty("session_id", out var session)) return false;
        // The review of an emergency change belongs to no event, and must not resolve any problem of its run.
        var eventId = payload.TryGetProperty("event_id", out var id) ? id.GetInt64() : 0;
        var laterEvents = await getSessions().ReadEventsAsync(
            notification.Tenant, new(session.GetInt64()), eventId, MaxEventsToScan, cancellationToken);
        return laterEvents.Any(supersedes);
    }

    /// <summary>Returns the payload of a queued run's notification with the reason why it needs a person, or null if it does not.</summary>
    public async Task<string?> AddQueueObstacleAsync(DueNotification notification)
    {
        var payload = JsonNode.Parse(notification.PayloadJson)!;
        var why = await grains.GetGrain<IExecutionSession>(payload["session_id"]!.GetValue<long>()).ExplainWaitAsync();
        if (IsLockWait(notification))
        {
            if (why is not { Locks: [var held, ..] }) return notification.PayloadJson;
            payload[QueuedRunExplainer.LockWaitField] = $"{held.Target} is locked by run {held.HeldBySession}";
            return payload.ToJsonString();
        }

        if (why is { TakeoverOffers.IsDefaultOrEmpty: false })
        {
            var blocking = why.TakeoverOffers[0];
            payload["held_by_session"] = blocking.HeldBySession.Value;
            payload["detail"] = $"paused run {blocking.HeldBySession} holds the lock on {blocking.Targets[0]}";
            return payload.ToJsonString();
        }

        // Without a queue position, the dispatcher did not answer or the run is not asking it for a worker.
        if (why?.QueuePosition is null || QueuedRunExplainer.DescribeObstacle(why) is not { } obstacle) return null;
        payload["detail"] = obstacle;
        return payload.ToJsonString();
    }

    private static bool IsLockWait(DueNotification notification) =>
        JsonElement.Parse(notification.PayloadJson).TryGetProperty(QueuedRunExplainer.LockWaitField, out _);

    private static bool EndsLockWait(StoredEvent storedEvent) => storedEvent.EventType switch
    {
        EventTypes.PolicyDecided => HasText(storedEvent, "assignment_id"),
        EventTypes.SessionFailed or EventTypes.SessionCancelled or EventTypes.SessionPaused or EventTypes.ApprovalRequested => true,
        _ => false,
    };

    private static bool IsStateTransition(StoredEvent storedEvent) => HasText(storedEvent, "to");

    private static bool IsNewProblem(StoredEvent storedEvent) =>
        storedEvent.EventType is EventTypes.SessionFailed or EventTypes.SessionPaused && HasText(storedEvent, "reason");

    private static bool HasText(StoredEvent storedEvent, string field)
    {
        using var payload = JsonDocument.Parse(storedEvent.Payload);
        return payload.RootElement.TryGetProperty(field, out var value) && value.ValueKind == JsonValueKind.String;
    }
}
