using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Rebuilds a session from stored events, for grain activation and for point-in-time queries (<c>at=</c>).</summary>
public static class SessionHistoryFold
{
    /// <summary>
    /// Returns the view of the session after event <paramref name="at"/>, or after the last event if that is null. The history needs only
    /// the last output event of each execution up to that point. Returns null if there are no events up to that point.
    /// </summary>
    public static SessionView? View(SessionHistory history, long? at = null) =>
        Fold(history, at) is { } session ? SessionViews.Of(at is { } seq && seq > session.LastSeq ? session with { LastSeq = seq } : session) : null;

    /// <summary>Returns the session state after event <paramref name="at"/>, or after the last event if that is null.</summary>
    internal static Session? Fold(SessionHistory history, long? at = null)
    {
        Session? session = null;
        foreach (var stored in history.Events)
        {
            if (stored.EventId > at) break;
            var happened = SessionEventJson.Decode(stored);
            session = session is null
                ? SessionFold.Begin(stored.SessionId, history.Tenant, history.Plan, First(stored, happened))
                : SessionFold.Apply(session with { LastSeq = stored.EventId - 1 }, happened);
        }

        return session;
    }

    private static SessionCreated First(StoredEvent stored, SessionEvent happened) =>
        happened as SessionCreated
        ?? throw new InvalidOperationException(
            $"The first event of run {stored.SessionId} is {stored.EventType}; expected {EventTypes.SessionCreated}.");
}
