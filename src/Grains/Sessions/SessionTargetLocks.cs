using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Acquires and releases the session's target locks. A decision that needs locks is evaluated twice, before and after they are requested,
/// so a session whose targets are free commits no extra events.
/// </summary>
internal sealed class SessionTargetLocks(SessionContext context, StoredSession stored, ITargetStore targets)
{
    private const int MaxExplainedHolders = 3;

    /// <summary>How long a cancelled session keeps its locks for an undo that has not been created.</summary>
    private static readonly TimeSpan UndoCreationTimeout = TimeSpan.FromMinutes(1);

    private readonly HashSet<RunKey> _finishedOrphans = [];
    private RunKey? _recordedAttempt;
    private bool _releaseDue;

    /// <summary>
    /// True from the lock request until the decision that relies on the locks is committed. During that time the targets must not be
    /// reported as free.
    /// </summary>
    private bool _isAcquiring;

    /// <summary>Returns whether the session may still act on the targets that it has locked.</summary>
    public async Task<bool> AreLocksHeldAsync()
    {
        var known = stored.Current;
        if (await IsUsingLocksAsync(known)) return true;
        if (known is { Ended: true }) return false;
        // The caller frees the locks on this answer, and another activation may have continued the session.
        var latest = await stored.ReadLatestAsync();
        return await IsUsingLocksAsync(latest) || _isAcquiring || !ReferenceEquals(known, stored.Current);
    }

    /// <summary>Once the session asks, it is in the lock queue, whose order then decides. So it never waits for locks that are kept for it.</summary>
    public bool? WillRequestLocks() => stored.Current is { } session
        ? !_isAcquiring && session is { Ended: false, State: not SessionState.Paused, HoldsTargets: false, TargetsWaitSince: null }
        : null;

    /// <summary>Evaluates an input. If the result is to wait for targets, requests the locks and evaluates the input again.</summary>
    public async ValueTask<SessionDecision> DecideWithLocksAsync(SessionInput input, DecisionContext decisionContext)
    {
        decisionContext = await stored.TryAddGrantsAsync(decisionContext) ?? decisionContext;
        if (input is SessionInput.CommandReceived(var command) && stored.Current is { } paused && LockTakeoverRules.MustReacquire(paused, command))
            return await ReacquireAndDecideAsync(paused, input, decisionContext);
        var decision = SessionMachine.HandleInput(stored.Current, input, decisionContext);
        if (decision is SessionDecision.Accepted accepted && NeedsLocks(accepted.Session) && await RequestLocksAsync(accepted.Session) is { } reply)
            decision = SessionMachine.HandleInput(stored.Current, input, decisionContext with { Targets = reply });
        // A commit normally clears this flag, but no commit follows this decision.
        if (decision is not SessionDecision.Accepted { Events.Count: > 0 }) _isAcquiring = false;
        return decision;
    }

    /// <summary>Returns whether the session has a ready worker but is still waiting for target locks.</summary>
    public static bool NeedsLocks(Session session) => session is { TargetsWaitSince: not null, Placement.Ready: true };

    /// <summary>Requests all target locks atomically. Returns null if the lock grain cannot be reached.</summary>
    public async ValueTask<TargetReply?> RequestLocksAsync(Session session)
    {
        TargetReply? reply = null;
        _isAcquiring = true;
        var request = new TargetRequest(session.Id, SessionTargetRules.GetAllLocks(session), session.TargetsWaitSince ?? context.UtcNow);
        // A repair or an undo goes ahead of the other waiting runs.
        if (!session.Takeovers.IsEmpty || session.Plan.RunbookId == PlannedUndo.RunbookId) request = request with { Since = DateTimeOffset.MinValue };
        await context.TryApplyEffectAsync(async () =>
        {
            reply = await GetLockGrain(session).AcquireLocksAsync(request);
            if (!reply.Taken && await TryTakeOverAsync(session)) reply = await GetLockGrain(session).AcquireLocksAsync(request);
        });
        if (reply is { Taken: true }) return reply;
        _isAcquiring = false;
        context.NextRequestAt = context.UtcNow + context.Options.DispatchRefreshInterval;
        return reply;
    }

    /// <summary>Returns the locks that other sessions hold on this session's targets, and the state of the first few holders.</summary>
    public async ValueTask<(ImmutableArray<TargetLockView> Locks, ImmutableArray<SessionView> Holders)> DescribeBlockingLocksAsync(Session session)
    {
        ImmutableArray<TargetLockView> locks = [];
        var holders = ImmutableArray.CreateBuilder<SessionView>();
        await context.TryApplyEffectAsync(async () =>
        {
            locks = await GetLockGrain(session).GetBlockingLocksAsync(session.Id, SessionTargetRules.GetAllLocks(session));
            foreach (var holder in locks.Select(held => held.HeldBySession).Distinct().Take(MaxExplainedHolders))
                if (await context.Grains.GetGrain<IExecutionSession>(holder.Value).GetViewAsync() is { } view) holders.Add(view);
        });
        return (locks, holders.DrainToImmutable());
    }

    /// <summary>
    /// Requests the locks that the session is waiting for and commits the result if they are granted. Returns true if the wait is over.
    /// </summary>
    public async ValueTask<bool> TryAcquireAndContinueAsync(Session session) =>
        await AcquireOrRecordHolderAsync(session) is { } reply
        && await stored.TryCommitDecisionAsync(await DecideWithLocksAsync(
            new SessionInput.TargetLocksChecked(), stored.CreateDecisionContext("system") with { Targets = reply }));

    /// <summary>Requests the locks that the session is waiting for. Returns null if it must keep waiting.</summary>
    public async ValueTask<TargetReply?> AcquireOrRecordHolderAsync(Session session)
    {
        var reply = await RequestLocksAsync(session);
        if (reply is not { Taken: false }) return reply;
        await RecordHolderAsync(reply);
        return null;
    }

    /// <summary>Records the holder of the locks for a session that cannot continue yet, if the holder has changed.</summary>
    public async ValueTask RecordHolderAsync(TargetReply reply)
    {
        var decisionContext = stored.CreateDecisionContext("system") with { Targets = reply };
        if (SessionMachine.HandleInput(stored.Current, new SessionInput.TargetLocksChecked(), decisionContext) is SessionDecision.Accepted changed)
            await stored.TryCommitDecisionAsync(changed);
    }

    /// <summary>
    /// Records the attempt against the targets' action budget before its command is sent. Returns false if it could not be stored.
    /// </summary>
    public async ValueTask<bool> TryRecordBudgetUseAsync(Session session, Run attempt)
    {
        var step = session.Plan.Steps[attempt.Key.Step - 1];
        if (attempt.Key.IsRollback || step.ActionBudget is null || step.Targets.IsDefaultOrEmpty || _recordedAttempt == attempt.Key) return true;
        if (
            !await context.TryApplyEffectAsync(
                () => targets.RecordAttemptAsync(session.Tenant, step.Targets, session.Id, attempt.Key.Step, attempt.Key.Attempt, context.UtcNow))
        )
            return false;
        _recordedAttempt = attempt.Key;
        return true;
    }

    /// <summary>After the session is loaded, forgets which attempt was recorded and rechecks whether locks must be released.</summary>
    public void ResetAfterLoad(bool isRecent)
    {
        _recordedAttempt = null;
        if (isRecent) ScheduleReleaseIfNeeded(stored.Current!);
    }

    /// <summary>Records that no decision that relies on the locks is in progress any more.</summary>
    public void EndAcquisition() => _isAcquiring = false;

    /// <summary>Schedules the release of locks that were acquired for a decision that was not stored.</summary>
    public void HandleFailedCommit()
    {
        if (_isAcquiring && stored.Current is { } session) ScheduleReleaseIfNeeded(session);
        _isAcquiring = false;
    }

    /// <summary>Ends the lock acquisition after a commit and schedules a release if the locks are no longer needed.</summary>
    public void HandleCommit(Session? before, Session after)
    {
        _isAcquiring = false;
        // Each chunk of a followed log is a commit.
        if (before is { HasFinishedChanges: true } && !after.Ended) return;
        ScheduleReleaseIfNeeded(after);
    }

    /// <summary>
    /// Marks orphaned attempts as finished. A result frame proves that the attempt's process tree has exited, even if the frame is refused.
    /// </summary>
    public void RecordOrphanResults(IEnumerable<SessionFrame> frames)
    {
        if (stored.Current is not { Ended: true, Orphans.IsEmpty: false } session)
            return;
        foreach (var frame in frames.OfType<StepResultFrame>())
            if (_finishedOrphans.Add(new(frame.AssignmentId, frame.StepNumber, frame.Attempt, frame.IsRollback)))
                _releaseDue = SessionTargetRules.HasTargets(session.Plan);
    }

    /// <summary>Releases the target locks if a release is pending.</summary>
    public async ValueTask ReleaseLocksIfDueAsync(Session session)
    {
        if (!_releaseDue) return;

        // The locks of a step whose start was lost are gone too. Take them back, unless another run has them by now.
        if (session is { IsReconciling: true, State: SessionState.Paused, ActedOn.IsEmpty: false }
            && !await context.TryApplyEffectAsync(() => targets.AcquireLocksAsync(session.Tenant, session.Id, [.. session.ActedOn], context.UtcNow)))
            return;

        if (SessionTargetRules.CanReleaseUnusedLocks(session))
        {
            // An orphan's targets are released later. Waiting sessions need no notification: the lock grain rechecks them every few seconds.
            var isPartial = HasOrphanTargets(session);
            _releaseDue = !await context.TryApplyEffectAsync(() => ReleaseUnusedLocksAsync(session)) || isPartial;
            return;
        }

        // Keep the targets locked for an undo, or while an orphaned attempt may still act. Waiting sessions retry until that has ended.
        if (!SessionTargetRules.CanReleaseAllLocks(session) || await HasActiveOrphanAsync(session) || await IsAwaitingUndoAsync(session)
            || await context.TryApplyEffectAsync(() => ReleaseAllLocksAsync(session)))
            _releaseDue = false;
    }

    public ITargetLocks GetLockGrain(Session session) => context.Grains.GetGrain<ITargetLocks>(session.Tenant.Value);

    /// <summary>
    /// Schedules a release of all targets when the session has ended, or of its untouched targets while it waits for a person.
    /// </summary>
    private void ScheduleReleaseIfNeeded(Session session)
    {
        // A session that waits for approval before its first command holds no locks yet.
        if (session.State == SessionState.WaitingForApproval && !session.Steps.Any(s => s.Dispatched)) return;
        if (SessionTargetRules.HasTargets(session.Plan)
            && (SessionTargetRules.CanReleaseAllLocks(session) || SessionTargetRules.CanReleaseUnusedLocks(session))) _releaseDue = true;
    }

    private Task ReleaseUnusedLocksAsync(Session session) =>
        targets.ReleaseLocksAsync(
            session.Tenant, session.Id, session.LastSeq, [.. session.ActedOn, .. SessionTargetRules.GetOrphanTargets(session, context.UtcNow)]);

    private bool HasOrphanTargets(Session session) => SessionTargetRules.GetOrphanTargets(session, context.UtcNow).Any();

    private async Task ReleaseAllLocksAsync(Session session)
    {
        // The lock grain does not know how current this activation is, so it keeps the locks that an active session has used.
        if (!session.Ended) await targets.ReleaseLocksAsync(session.Tenant, session.Id, session.LastSeq);
        await GetLockGrain(session).ReleaseLocksAsync(session.Id);
    }

    /// <summary>Asks the paused runs to yield their locks. Returns true if any of them has.</summary>
    private async Task<bool> TryTakeOverAsync(Session session)
    {
        var hasYielded = false;
        // Only a committed takeover counts.
        foreach (var takeover in stored.Current?.Takeovers ?? [])
        {
            var holder = context.Grains.GetGrain<IExecutionSession>(takeover.Locks.HeldBySession.Value);
            // Views interleave and commands do not, so a command to a run that has continued could wait for this one.
            if ((await holder.GetViewAsync())?.PauseEventId != takeover.Locks.PauseEventId) continue;
            var actor = Actor.ForSystem(session.Tenant) with { Subject = takeover.By };
            var reply = await holder.ExecuteCommandAsync(new YieldLocks(session.Id, takeover.Locks, takeover.Reason) { Actor = actor });
            hasYielded |= reply.Refusal is null;
        }

        return hasYielded;
    }

    /// <summary>Evaluates a command that continues a session whose locks were taken over.</summary>
    private async Task<SessionDecision> ReacquireAndDecideAsync(Session session, SessionInput input, DecisionContext decisionContext)
    {
        TargetReply? reply = null;
        _isAcquiring = true;
        var request = new TargetRequest(session.Id, [.. session.YieldedTargets], context.UtcNow);
        await context.TryApplyEffectAsync(async () => reply = await GetLockGrain(session).AcquireLocksAsync(request));
        var decision = SessionMachine.HandleInput(session, input, decisionContext with { Reacquisition = reply });
        if (decision is SessionDecision.Accepted) return decision;

        // The session stays paused. An empty request removes it from the queue, and it then releases whatever it was granted.
        _isAcquiring = false;
        await context.TryApplyEffectAsync(async () =>
        {
            await GetLockGrain(session).AcquireLocksAsync(request with { Targets = [] });
            await ReleaseUnusedLocksAsync(session);
        });
        return decision;
    }

    private async ValueTask<bool> IsUsingLocksAsync(Session? session)
    {
        if (session is null)
            return false;
        if (!session.Ended && (_isAcquiring || !SessionTargetRules.CanReleaseAllLocks(session))) return true;
        return await HasActiveOrphanAsync(session) || await IsAwaitingUndoAsync(session);
    }

    private async ValueTask<bool> IsAwaitingUndoAsync(Session session)
    {
        if (session is not { Ended: true, LocksKeptFor: { } undo }) return false;
        bool? willRequest = true;
        await context.TryApplyEffectAsync(
            async () => willRequest = await context.Grains.GetGrain<IExecutionSession>(undo.Value).WillRequestLocksAsync());
        return willRequest ?? context.UtcNow < session.CompletedAt + UndoCreationTimeout;
    }

    private async ValueTask<bool> HasActiveOrphanAsync(Session session)
    {
        if (!session.Ended) return HasOrphanTargets(session);
        foreach (var orphan in session.Orphans)
            if (!await HasOrphanEndedAsync(session, orphan)) return true;
        return false;
    }

    private async ValueTask<bool> HasOrphanEndedAsync(Session session, OrphanRun orphan)
    {
        if (orphan.Until <= context.UtcNow || _finishedOrphans.Contains(orphan.Key)) return true;
        var since = session.CompletedAt ?? orphan.Until;
        var hasEnded = false;
        await context.TryApplyEffectAsync(async () =>
            hasEnded = await context.Grains.GetGrain<IAgentWorker>(orphan.Worker.Value).HasReleasedAssignmentAsync(orphan.Key.Assignment, since)
        );
        return hasEnded;
    }
}
