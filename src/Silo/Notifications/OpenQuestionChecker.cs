using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Checks whether a manual step's question is still open when its reminder is due. Reminders are queued together with the question, so the
/// question may have been answered since.
/// </summary>
internal static class OpenQuestionChecker
{
    // A session records few events while a question is open. Beyond this limit, an unnecessary reminder is better than a missing one.
    private const int MaxEventsToScan = 200;

    /// <summary>Returns true if the session has had no state transition since it paused for the question.</summary>
    public static async Task<bool> IsQuestionOpenAsync(
        ISessionReader sessions, TenantId tenant, JsonElement payload, CancellationToken cancellationToken)
    {
        var session = new SessionId(payload.GetProperty("session_id").GetInt64());
        var laterEvents = await sessions.ReadEventsAsync(
            tenant, session, payload.GetProperty("event_id").GetInt64(), MaxEventsToScan, cancellationToken);
        return !laterEvents.Any(IsStateTransition);
    }

    private static bool IsStateTransition(Journal.StoredEvent storedEvent)
    {
        using var payload = JsonDocument.Parse(storedEvent.Payload);
        return payload.RootElement.TryGetProperty("to", out var targetState) && targetState.ValueKind == JsonValueKind.String;
    }
}
