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
    // Links of one span; larger quorums are not known.
    private const int MostVotes = 32;

    /// <summary>The requests that voted on the open gate, as spans; those before a restart are not remembered.</summary>
    private readonly HashSet<string> _votes = new(StringComparer.Ordinal);

    /// <summary>Links the span of a vote to the decision that it is part of.</summary>
    public void NoteVote(string? traceparent)
    {
        if (traceparent is not null && _votes.Count < MostVotes) _votes.Add(traceparent);
    }

    /// <summary>Commits a decision of the system; false when there is nothing to commit, or it did not become durable.</summary>
    public async ValueTask<bool> Commit(Decision decision) =>
        decision is Decision.Accepted { Events.Count: > 0 } accepted
        && await Commit(accepted.Session, accepted.Events, new()) == AppendOutcome.Committed;

    /// <summary>
    /// The one way in which anything becomes true: all events of a turn with their rows in one append; then memory follows, then listeners are told.
    /// When the outcome is not known, the session is loaded again before anything else happens.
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

/// <summary>What goes along with an append, and how it ended.</summary>
internal sealed class CommitExtras
{
    public string By { get; init; } = "system";
    public string? Action { get; init; }
    public SessionCommand? Command { get; init; }
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];
    public AppendResult Result { get; set; }
}

/// <summary>Hears what became of loads and appends.</summary>
internal interface ISessionListener
{
    /// <summary>The session was read from the store: which effects were applied already is not known.</summary>
    /// <param name="first">Nothing was read or written by this activation before.</param>
    void Loaded(bool first);

    /// <summary>The store cannot be read now.</summary>
    void LoadFailed();

    /// <summary>A turn is durable.</summary>
    void Committed(Session? before, Session after, ImmutableArray<StoredEvent> events);

    /// <summary>The store did not take a turn now, or did not say whether it has.</summary>
    void CommitFailed();

    /// <summary>Another activation wrote first: the session is its own now.</summary>
    void Superseded(bool isStored);
}
