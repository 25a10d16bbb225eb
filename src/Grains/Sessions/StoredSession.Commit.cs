using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

internal sealed partial class StoredSession
{
    // Limits the links on one span. No quorum is expected to be larger.
    private const int MaxVoteLinks = 32;

    /// <summary>The traceparents of the requests that voted on the open gate. They are lost on restart.</summary>
    private readonly HashSet<string> _voteTraceparents = new(StringComparer.Ordinal);

    /// <summary>The last event that this activation has tried to store.</summary>
    private long _attemptedSeq;

    /// <summary>Whether the store may already show events of a commit that <see cref="Current"/> does not include.</summary>
    public bool HasUnconfirmedCommit => _attemptedSeq > (Current?.LastSeq ?? 0);

    /// <summary>Records a vote's traceparent so that the approval's span can link to it.</summary>
    public void RecordVoteTrace(string? traceparent)
    {
        if (traceparent is not null && _voteTraceparents.Count < MaxVoteLinks) _voteTraceparents.Add(traceparent);
    }

    /// <summary>Commits a decision made by the system. Returns false if there is nothing to commit or the commit failed.</summary>
    public async ValueTask<bool> TryCommitDecisionAsync(SessionDecision decision) =>
        decision is SessionDecision.Accepted { Events.Count: > 0 } accepted
        && await CommitEventsAsync(accepted.Session, accepted.Events, new()) == AppendOutcome.Committed;

    /// <summary>
    /// Writes a turn's events and rows in one append, then updates the in-memory state, then notifies listeners. This is the only way to
    /// change a session. If the outcome is unknown, the session is reloaded before its next use.
    /// </summary>
    public async ValueTask<AppendOutcome> CommitEventsAsync(Session after, IReadOnlyList<SessionEvent> events, SessionCommitContext extras)
    {
        if (events.Count == 0)
        {
            Current = after;
            return AppendOutcome.Committed;
        }

        _attemptedSeq = after.LastSeq;
        var before = Current;
        if (await TryEncryptAsync(after, events) is not var (encryptedEvents, plan) || !await TryUpdateGrantAsync(before, after, events))
        {
            extras.Result = new(AppendOutcome.Overloaded);
            context.IsRetryDue = true;
            listener.OnCommitFailed();
            return AppendOutcome.Overloaded;
        }

        var stored = StoredEventBuilder.BuildStoredEvents(before, after, encryptedEvents, _lastHash);
        var assignments = SessionRowBuilder.BuildChangedAssignmentRows(before, after, events[0].OccurredAt);
        var result = await journal.AppendCommitAsync(
            BuildCommit(before, before is null ? after with { Plan = plan } : after, events, stored, assignments, extras));
        extras.Result = result;
        switch (result.Outcome)
        {
            case AppendOutcome.Committed:
                Current = after;
                _lastHash = stored[^1].Hash;
                listener.OnCommitted(before, after, stored);
                telemetry?.RecordCommit(new(before, after, events, assignments), _voteTraceparents);
                if (after.OpenApproval is null) _voteTraceparents.Clear();
                break;
            case AppendOutcome.Conflict:
                SessionLog.LogWriteConflict(context.Log, context.Id, before?.LastSeq ?? 0);
                IsStale = true;
                listener.OnSuperseded(isStored: before is not null);
                break;
            case AppendOutcome.Unavailable:
                SessionLog.LogWriteNotConfirmed(context.Log, context.Id, before?.LastSeq ?? 0);
                IsStale = true;
                listener.OnCommitFailed();
                break;
            case AppendOutcome.Overloaded:
                context.IsRetryDue = true;
                listener.OnCommitFailed();
                break;
        }

        return result.Outcome;
    }

    /// <summary>Returns the worker's frames with readable shell state, or null if the worker must send them again.</summary>
    public async ValueTask<ImmutableArray<SessionFrame>?> TryPrepareFramesAsync(ImmutableArray<SessionFrame> frames)
    {
        try
        {
            return Current is null ? frames : await protector.PrepareFramesAsync(Current, frames);
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            return null;
        }
    }

    /// <summary>Returns null if the key cannot be loaded. Nothing has been written at that point, so the turn can be retried.</summary>
    private async ValueTask<(IReadOnlyList<SessionEvent> Events, SessionPlan Plan)?> TryEncryptAsync(
        Session after, IReadOnlyList<SessionEvent> events)
    {
        try
        {
            return await protector.EncryptCommitAsync(after, events, isNew: Current is null);
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            return null;
        }
    }

    /// <summary>
    /// Takes a standing approval's use, or suspends it, before the events that rely on that are written. A crash in between can only make
    /// the grant cover less, and the votes for an extension are already stored. Returns false if the turn must be decided again.
    /// </summary>
    private async ValueTask<bool> TryUpdateGrantAsync(Session? before, Session after, IReadOnlyList<SessionEvent> events)
    {
        if (before is null || after.Plan.GrantMatch is not { } match) return true;
        var extension = GrantExtensionRules.FindAgreed(after);
        if (after.Grant is null && extension is null) return true;
        var updater = new GrantUpdater(grants);
        try
        {
            if (extension is not null && extension.Id != GrantExtensionRules.FindAgreed(before)?.Id)
                await updater.ExtendAsync(extension, match, after.LastAt);
            var isFirstUse = before.Grant is null && after.Grant is not null;
            if (isFirstUse && !await updater.TryTakeUseAsync(after.Tenant, match.GrantId, after.Id, after.LastAt)) return false;
            if (GrantSuspension.Find(before, after, events) is { } suspension)
                await updater.SuspendAsync(after.Tenant, match.GrantId, suspension, after.LastAt);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            return false;
        }
    }

    private SessionCommit BuildCommit(
        Session? before,
        Session after,
        IReadOnlyList<SessionEvent> events,
        ImmutableArray<StoredEvent> stored,
        ImmutableArray<AssignmentRow> assignments,
        SessionCommitContext extras
    )
    {
        var now = events[0].OccurredAt;
        var traceId = extras.Command?.TraceId ?? after.TraceId;
        return new()
        {
            Session = after.Id,
            Tenant = after.Tenant,
            ExpectedSeq = before?.LastSeq ?? 0,
            Events = stored,
            Row = SessionRowBuilder.BuildSessionRow(before, after, now),
            Steps = SessionRowBuilder.BuildChangedStepRows(before, after),
            Hosts = SessionRowBuilder.BuildChangedHostRows(before, after, now),
            Assignments = assignments,
            Leases = extras.Leases,
            RequiredLocks = SessionTargetRules.GetAcquiredTargets(before, after),
            Plan = before is null ? after.Plan : null,
            Idempotency = extras.Command?.Idempotency,
            IdempotentStatus = extras.Command switch { CreateSession => 201, RollBackSession => 202, _ => 200 },
            Audit =
            [
                .. SessionAuditBuilder.BuildAuditEntries(after, extras.By, now, traceId, extras.Action, events, extras.Command?.Actor.Ip),
                .. extras.Audit,
            ],
            Outbox = SessionNotificationBuilder.BuildOutboxRows(before, after, events, context.Options.QuestionReminderDelays),
        };
    }
}

/// <summary>The audit and idempotency data that accompanies a session commit, and the result of the append.</summary>
internal sealed class SessionCommitContext
{
    public string By { get; init; } = "system";
    public string? Action { get; init; }
    public SessionCommand? Command { get; init; }
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];
    public ImmutableArray<LeaseRow> Leases { get; init; } = [];
    public AppendResult Result { get; set; }
}

/// <summary>Receives the outcomes of a session's loads and commits.</summary>
internal interface ISessionStoreListener
{
    /// <summary>Called after the session is loaded from the store. It is then unknown which effects were already applied.</summary>
    /// <param name="isFirstLoad">Whether this is the activation's first access to the store.</param>
    void OnLoaded(bool isFirstLoad);

    /// <summary>Called when the store cannot be read.</summary>
    void OnLoadFailed();

    /// <summary>Called after a turn's events are durably stored.</summary>
    void OnCommitted(Session? before, Session after, ImmutableArray<StoredEvent> events);

    /// <summary>Called when the store rejected a commit as overloaded, or did not confirm it.</summary>
    void OnCommitFailed();

    /// <summary>Called when another activation wrote first and now owns the session.</summary>
    void OnSuperseded(bool isStored);
}
