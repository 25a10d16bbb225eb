using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

internal sealed partial class StoredSession
{
    // Limits the links on one span. No quorum is expected to be larger.
    private const int MostVotes = 32;

    /// <summary>The traceparents of the requests that voted on the open gate. They are lost on restart.</summary>
    private readonly HashSet<string> _votes = new(StringComparer.Ordinal);

    /// <summary>Records a vote's traceparent so that the approval's span can link to it.</summary>
    public void NoteVote(string? traceparent)
    {
        if (traceparent is not null && _votes.Count < MostVotes) _votes.Add(traceparent);
    }

    /// <summary>Commits a decision made by the system. Returns false if there is nothing to commit or the commit failed.</summary>
    public async ValueTask<bool> Commit(Decision decision) =>
        decision is Decision.Accepted { Events.Count: > 0 } accepted
        && await Commit(accepted.Session, accepted.Events, new()) == AppendOutcome.Committed;

    /// <summary>
    /// Writes a turn's events and rows in one append, then updates the in-memory state, then notifies listeners. This is the only way to
    /// change a session. If the outcome is unknown, the session is reloaded before its next use.
    /// </summary>
    public async ValueTask<AppendOutcome> Commit(Session after, IReadOnlyList<SessionEvent> events, CommitExtras extras)
    {
        if (events.Count == 0)
        {
            Current = after;
            return AppendOutcome.Committed;
        }

        var before = Current;
        var stored = SealedEvents.Of(before, after, events, _lastHash);
        var assignments = SessionRows.Assignments(before, after, events[0].At);
        var result = await journal.Append(Turn(before, after, events, stored, assignments, extras));
        extras.Result = result;
        switch (result.Outcome)
        {
            case AppendOutcome.Committed:
                Current = after;
                _lastHash = stored[^1].Hash;
                listener.Committed(before, after, stored);
                telemetry?.Committed(new(before, after, events, assignments), _votes);
                if (after.OpenApproval is null) _votes.Clear();
                break;
            case AppendOutcome.Conflict:
                SessionLog.Conflict(context.Log, context.Id, before?.LastSeq ?? 0);
                IsStale = true;
                listener.Superseded(isStored: before is not null);
                break;
            case AppendOutcome.Unavailable:
                SessionLog.Unavailable(context.Log, context.Id, before?.LastSeq ?? 0);
                IsStale = true;
                listener.CommitFailed();
                break;
            case AppendOutcome.Overloaded:
                context.RetryDue = true;
                listener.CommitFailed();
                break;
        }

        return result.Outcome;
    }

    private SessionCommit Turn(
        Session? before,
        Session after,
        IReadOnlyList<SessionEvent> events,
        ImmutableArray<StoredEvent> stored,
        ImmutableArray<AssignmentRow> assignments,
        CommitExtras extras
    )
    {
        var now = events[0].At;
        var traceId = extras.Command?.TraceId ?? after.TraceId;
        return new()
        {
            Session = after.Id,
            Tenant = after.Tenant,
            ExpectedSeq = before?.LastSeq ?? 0,
            Events = stored,
            Row = SessionRows.Row(before, after, now),
            Steps = SessionRows.Steps(before, after),
            Hosts = SessionRows.Hosts(before, after, now),
            Assignments = assignments,
            Plan = before is null ? after.Plan : null,
            Idempotency = extras.Command?.Idempotency,
            IdempotentStatus = extras.Command switch { CreateSession => 201, RollBackSession => 202, _ => 200 },
            Audit =
            [
                .. SessionNotices.Moves(after, extras.By, now, traceId, extras.Action, events, extras.Command?.Actor.Ip),
                .. extras.Audit,
            ],
            Outbox = SessionNotices.Outbox(after, stored[0].EventId, events, context.Options.QuestionReminders),
        };
    }
}

/// <summary>The audit and idempotency data that accompanies a session commit, and the result of the append.</summary>
internal sealed class CommitExtras
{
    public string By { get; init; } = "system";
    public string? Action { get; init; }
    public SessionCommand? Command { get; init; }
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];
    public AppendResult Result { get; set; }
}

/// <summary>Receives the outcomes of a session's loads and commits.</summary>
internal interface ISessionListener
{
    /// <summary>Called after the session is loaded from the store. It is then unknown which effects were already applied.</summary>
    /// <param name="first">Whether this is the activation's first access to the store.</param>
    void Loaded(bool first);

    /// <summary>Called when the store cannot be read.</summary>
    void LoadFailed();

    /// <summary>Called after a turn's events are durably stored.</summary>
    void Committed(Session? before, Session after, ImmutableArray<StoredEvent> events);

    /// <summary>Called when the store rejected a commit as overloaded, or did not confirm it.</summary>
    void CommitFailed();

    /// <summary>Called when another activation wrote first and now owns the session.</summary>
    void Superseded(bool isStored);
}
