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
    /// Returns the view of the session after event <paramref name="throughSeq"/>, or after the last event if that is null. The history needs only
    /// the last output event of each execution up to that point. Returns null if there are no events up to that point.
    /// </summary>
    public static SessionView? BuildView(SessionHistory history, long? throughSeq = null) =>
        ReplayEvents(history, throughSeq) is { } session
            ? SessionViewBuilder.BuildSessionView(throughSeq is { } seq && seq > session.LastSeq ? session with { LastSeq = seq } : session)
            : null;

    /// <summary>Returns the session's state after event <paramref name="throughSeq"/>, or null if there are no events up to that point.</summary>
    public static ISessionSnapshot? BuildSnapshot(SessionHistory history, long throughSeq) =>
        ReplayEvents(history, throughSeq) is { } session ? new SessionSnapshot(session with { LastSeq = throughSeq }) : null;

    /// <summary>Returns the session state after event <paramref name="throughSeq"/>, or after the last event if that is null.</summary>
    internal static Session? ReplayEvents(SessionHistory history, long? throughSeq = null)
    {
        Session? session = null;
        foreach (var stored in history.Events)
        {
            if (stored.EventId > throughSeq) break;
            if (IncrementalChainVerifier.IsOutputRemoved(stored)) continue;
            var sessionEvent = SessionEventSerializer.Deserialize(stored);
            session = session is null
                ? SessionFold.CreateInitialState(stored.SessionId, history.Tenant, history.Plan, RequireCreatedEvent(stored, sessionEvent))
                : SessionFold.ApplyEvent(session with { LastSeq = stored.EventId - 1, UpdatesStepsInPlace = true }, sessionEvent);
        }

        return session is null ? null : session with { UpdatesStepsInPlace = false };
    }

    private static SessionCreated RequireCreatedEvent(StoredEvent stored, SessionEvent sessionEvent) =>
        sessionEvent as SessionCreated
        ?? throw new InvalidOperationException(
            $"The first event of run {stored.SessionId} is {stored.EventType}; expected {EventTypes.SessionCreated}.");
}
