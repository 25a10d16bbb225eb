using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.History;

/// <summary>A violated rule.</summary>
/// <param name="Rule">
/// I1 to I8 from docs/internals/invariants.md, <c>moves</c>, <c>tables</c>, or <c>left</c> for cleanup that may finish shortly after a
/// session ends.
/// </param>
internal sealed record HistoryViolation(string Rule, long Session, string Description)
{
    public override string ToString() => $"{Rule}: session {Session}: {Description}";
}

/// <summary>
/// Checks the events, read tables and audit rows in the database against each other and against invariants I1 to I6 and I8
/// (docs/internals/invariants.md). It is independent of the faults that the test injected.
/// </summary>
internal sealed partial class StoredHistoryChecker
{
    private const string PendingCleanupRule = "left";
    private readonly List<HistoryViolation> _violations = [];
    private long _currentSessionId;

    /// <summary>Returns all violations in the given sessions.</summary>
    public static IReadOnlyList<HistoryViolation> FindViolations(IReadOnlyList<RawSessionHistory> sessions)
    {
        var checker = new StoredHistoryChecker();
        checker.CheckOneActiveSessionPerTicket(sessions);
        checker.CheckUniqueAssignmentIds(sessions);
        foreach (var session in sessions)
        {
            checker._currentSessionId = session.Id.Value;
            checker.CheckSession(session);
        }

        return checker._violations;
    }

    /// <summary>
    /// Reads the stored history and fails the test on any violation. Cleanup after a session's end is allowed about ten seconds to finish.
    /// </summary>
    public static async Task<IReadOnlyList<RawSessionHistory>> AssertHistoryValidAsync(string connectionString)
    {
        // Limit attempts instead of time, because one read of a large history can take longer than ten seconds.
        var retriesLeft = 50;
        IReadOnlyList<RawSessionHistory> sessions = [];
        var poller = new Poller(TimeSpan.FromMinutes(10), TimeSpan.FromMilliseconds(200));
        await poller.UntilAsync(async () =>
        {
            var canRetry = retriesLeft-- > 0;
            try
            {
                sessions = await RawHistoryReader.ReadAllSessionsAsync(connectionString);
                var violations = FindViolations(sessions);
                if (violations.Count == 0) return true;
                if (!canRetry || violations.Any(v => v.Rule != PendingCleanupRule))
                    throw new ShouldAssertException(string.Join('\n', violations.Take(20)));
            }
            catch (NpgsqlException e) when (e.IsTransient && canRetry)
            {
                // PostgreSQL may still be recovering from the test's last kill.
            }

            return false;
        }, "a stored history without violations");
        return sessions;
    }

    private void CheckSession(RawSessionHistory session)
    {
        // The remaining checks are meaningless if the event sequence is broken.
        if (!CheckEventChain(session)) return;
        List<SessionEvent> events;
        try
        {
            events = [.. session.Events.Select(e => SessionEventSerializer.Deserialize(e.Stored))];
        }
        catch (Exception e)
        {
            ReportViolation("I3", $"an event cannot be read: {e.Message}");
            return;
        }

        if (!CheckTerminalEventIsLast(session, events) | !CheckStateTransitions(events)) return;
        CheckAttemptsRunOnce(events);
        CheckFenceSequence(events);
        CheckTransitionsAudited(session, events);
        CheckApprovalsAudited(session);
        CheckCommandsAuthorized(SessionFold.CreateInitialState(session.Id, session.Tenant, session.Plan, (SessionCreated)events[0]), events);
        if (ReplayOrReportViolation(session, events) is { } replayed) CheckReadTables(session, replayed);
    }

    /// <summary>
    /// Invariant I3: event IDs count up from 1 without gaps, each hash covers the previous one, and the head hash matches the last event.
    /// </summary>
    private bool CheckEventChain(RawSessionHistory session)
    {
        if (EventChain.FindFirstBreak(session.Tenant, session.Id, session.Events.Select(e => e.Stored), session.Row.HeadHash) is { } chainBreak)
            return ReportViolation("I3", $"at event {chainBreak.EventId}: {chainBreak.Reason}");
        if (session.Events.Length != session.Row.LastEventSeq)
            return ReportViolation("I3", $"{session.Events.Length} events, the row says {session.Row.LastEventSeq}");
        if (session.Events.FirstOrDefault(e => e.Tenant != session.Tenant.Value) is { } foreign)
            return ReportViolation("I3", $"event {foreign.Stored.EventId} belongs to {foreign.Tenant}");
        return session.Events is [{ Stored.EventType: EventTypes.SessionCreated }, ..] || ReportViolation("I3", "it does not begin with its creation");
    }

    /// <summary>Invariant I4: no event follows a terminal event, and the row is active only while there is none.</summary>
    private bool CheckTerminalEventIsLast(RawSessionHistory session, List<SessionEvent> events)
    {
        var end = events.FindIndex(e => EventTypes.IsTerminalEvent(e.Type));
        if (end >= 0 && end != events.Count - 1)
            return ReportViolation("I4", $"{events[end].Type} is event {end + 1}, then comes {events[end + 1].Type}");
        return session.Row.Live == end < 0
            || ReportViolation("I4", end < 0 ? $"the row says {session.Row.State}, no event ends it" : $"{events[end].Type}, but the row is live");
    }

    /// <summary>
    /// Checks that each state transition is allowed by the diagrams in docs/concepts.md and starts where the previous one ended.
    /// </summary>
    private bool CheckStateTransitions(List<SessionEvent> events)
    {
        SessionState? state = null;
        for (var i = 0; i < events.Count; i++)
        {
            if (events[i] is not MovingEvent { To: { } to } moving) continue;
            if (moving.From != state) return ReportViolation("moves", $"event {i + 1} {moving.Type} moves from {moving.From}, but it was {state}");
            if (!AllowedTransitions.Contains((state, to))) return ReportViolation("moves", $"event {i + 1} {moving.Type}: {state} does not lead to {to}");
            state = to;
        }

        return state is not null || ReportViolation("moves", "it never had a state");
    }

    private static readonly HashSet<(SessionState? From, SessionState To)> AllowedTransitions =
    [
        .. ExpandTransitions(
            (null, [SessionState.Queued]),
            (SessionState.Queued, [SessionState.AssigningWorker, SessionState.Paused, SessionState.Cancelled, SessionState.Failed]),
            (
                SessionState.AssigningWorker,
                [
                    SessionState.Queued,
                    SessionState.Executing,
                    SessionState.WaitingForApproval,
                    SessionState.Paused,
                    SessionState.Cancelled,
                    SessionState.Failed,
                ]
            ),
            (
                SessionState.WaitingForApproval,
                [
                    SessionState.Executing,
                    SessionState.Queued,
                    SessionState.Paused,
                    SessionState.Rollback,
                    SessionState.Completed,
                    SessionState.Cancelled,
                    SessionState.Failed,
                ]
            ),
            (
                SessionState.Executing,
                [
                    SessionState.WaitingForApproval,
                    SessionState.Paused,
                    SessionState.Rollback,
                    SessionState.Queued,
                    SessionState.Completed,
                    SessionState.Cancelled,
                    SessionState.Failed,
                ]
            ),
            (
                SessionState.Paused,
                [
                    SessionState.Queued,
                    SessionState.Executing,
                    SessionState.WaitingForApproval,
                    SessionState.Rollback,
                    SessionState.Completed,
                    SessionState.Cancelled,
                    SessionState.Failed,
                ]
            ),
            (SessionState.Rollback, [SessionState.Paused, SessionState.Failed, SessionState.Cancelled])
        ),
    ];

    private static IEnumerable<(SessionState?, SessionState)> ExpandTransitions(params (SessionState? From, SessionState[] To)[] transitions) =>
        transitions.SelectMany(w => w.To.Select(to => (w.From, to)));

    /// <summary>
    /// Invariant I1: a ticket has at most one active session, according to both the rows and the times of the first and last events.
    /// </summary>
    private void CheckOneActiveSessionPerTicket(IReadOnlyList<RawSessionHistory> sessions)
    {
        foreach (var ticket in sessions.Where(s => s.Events.Length > 0 && !s.Row.IsAdHocCommand).GroupBy(s => (s.Tenant, s.Row.TicketId)))
        {
            RawSessionHistory? previous = null;
            foreach (var session in ticket.OrderBy(s => s.Events[0].Stored.CreatedAt).ThenBy(s => s.Row.Live))
            {
                _currentSessionId = session.Id.Value;
                if (previous is { Row.Live: true })
                    ReportViolation("I1", $"{ticket.Key.TicketId} has a live session already: {previous.Id}");
                else if (previous is not null && previous.Events[^1].Stored.CreatedAt > session.Events[0].Stored.CreatedAt)
                    ReportViolation("I1", $"began before session {previous.Id} of {ticket.Key.TicketId} had ended");
                previous = session;
            }
        }
    }

    private bool ReportViolation(string rule, string description)
    {
        _violations.Add(new(rule, _currentSessionId, description));
        return false;
    }
}
