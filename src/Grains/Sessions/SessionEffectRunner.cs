using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Applies the side effects that the session's state requires to workers, the dispatcher, approval tasks and target locks. Every effect is
/// idempotent, keyed by the state, so the timer can safely retry one that fails.
/// </summary>
internal sealed class SessionEffectRunner(
    StoredSession stored,
    SessionContext context,
    SessionDeadlineScheduler deadlines,
    SessionDispatchClient dispatch,
    SessionWorkerLink worker,
    SessionTargetLocks targets,
    SessionApprovalCoordinator approvals,
    SessionSecondOpinionService opinion,
    SessionChangeLookupRunner changeCheck
)
{
    /// <summary>
    /// Limits the rounds per turn, because effects can produce events that need more effects. Reaching the limit indicates a bug; the timer
    /// continues the work.
    /// </summary>
    private const int MaxRounds = 16;

    /// <summary>A session that ended longer ago than this has released its resources, so loading it triggers no effects.</summary>
    private static readonly TimeSpan RecentEndWindow = TimeSpan.FromHours(1);

    private SessionInput? _workerUpdate;

    /// <summary>Whether the worker grain reported a change that the session has not applied yet.</summary>
    public bool HasWorkerUpdate => _workerUpdate is not null;

    /// <summary>Applies all pending effects and sets the timer.</summary>
    public async Task ApplyPendingEffectsAsync()
    {
        context.IsRetryDue = HasWorkerUpdate;
        targets.EndAcquisition();
        await dispatch.WithdrawIfNotCreatedAsync();
        for (var round = 0; round < MaxRounds && stored is { Current: { } session, IsStale: false }; round++)
            if (!await ApplyEffectRoundAsync(session)) break;
        deadlines.ScheduleNextTick();
    }

    /// <summary>Marks all effects as pending after the session is loaded, because it is unknown which ones were applied.</summary>
    public void ResetAfterLoad()
    {
        var isRecent = stored.Current is { } session && (!session.Ended || session.CompletedAt > context.UtcNow - RecentEndWindow);
        worker.ResetAfterLoad(isRecent);
        approvals.ResetAfterLoad();
        targets.ResetAfterLoad(isRecent);
        dispatch.ResetAfterLoad(isRecent);
        deadlines.ResetAfterLoad();
    }

    /// <summary>Records which worker, dispatcher request or target locks a commit gave up, so that they are released.</summary>
    public void HandleCommit(Session? before, Session after)
    {
        deadlines.RecordCommit();
        worker.HandleCommit(before, after);
        dispatch.HandleCommit(before, after);
        targets.HandleCommit(before, after);
    }

    /// <summary>
    /// Applies a report that the worker was lost or has reconnected. The worker grain reports each change only once, so the update is
    /// retained until it is committed, even across a store outage.
    /// </summary>
    public Task ApplyWorkerUpdateAsync(SessionInput update)
    {
        _workerUpdate = update;
        return ApplyPendingWorkerUpdateAsync();
    }

    /// <summary>Applies the retained worker update, if there is one.</summary>
    public async Task ApplyPendingWorkerUpdateAsync()
    {
        // On reconnect, check for writes by another activation so that no obsolete frame is resent. On loss no check is needed, because a
        // stale append conflicts.
        if (_workerUpdate is { } update
            && await (update is SessionInput.WorkerReconnected ? stored.TryReloadWithWorkerAsync() : stored.TryEnsureLoadedAsync()))
        {
            if (
                stored.Current is null
                || SessionMachine.HandleInput(stored.Current, update, stored.CreateDecisionContext("system")) is not SessionDecision.Accepted accepted
                || await stored.CommitEventsAsync(accepted.Session, accepted.Events, new()) == AppendOutcome.Committed
            )
            {
                _workerUpdate = null;
                if (update is SessionInput.WorkerReconnected back) HandleReconnect(back);
            }
        }

        await ApplyPendingEffectsAsync();
    }

    /// <summary>
    /// Handles a new worker channel. Frames sent on the old channel may have been lost and are resent. A worker whose assignment has ended
    /// is told so.
    /// </summary>
    private void HandleReconnect(SessionInput.WorkerReconnected back)
    {
        if (stored.Current is not { } session)
            return;
        if (session.IsCurrentAssignment(back.Worker, back.Assignment)) worker.ResetSentFrames();
        else worker.ReleaseStaleAssignment(back.Worker, back.Assignment);
    }

    /// <summary>Applies one round of effects. Returns true if the state changed, in which case more effects may be pending.</summary>
    private async ValueTask<bool> ApplyEffectRoundAsync(Session session)
    {
        await worker.ReleaseWorkersAsync(session);
        await dispatch.WithdrawIfScheduledAsync();
        await approvals.VoidAbandonedTasksAsync(session);
        await targets.ReleaseLocksIfDueAsync(session);
        if (session.Ended) return false;
        // Each frame for a lost worker reports the loss again, which would retry its failed commit without a delay.
        if (_workerUpdate is not SessionInput.WorkerDisconnected) await worker.SendAssignmentUpdateAsync(session);
        return session switch
        {
            { State: SessionState.WaitingForApproval } => await approvals.SyncOpenApprovalAsync() && !ReferenceEquals(session, stored.Current),
            { Placement.Kind: PlacementKind.Seeking } => await dispatch.TryAssignWorkerAsync(session),
            { Placement.Kind: PlacementKind.Offered } or { Run: not null } => false,
            { State: SessionState.Executing } when changeCheck.IsLookupDue(session) => await changeCheck.ContinueSessionAsync(session),
            { TargetsWaitSince: not null, Placement.Ready: true } => await targets.TryAcquireAndContinueAsync(session),
            { State: SessionState.Executing } => await opinion.EvaluatePendingStepAsync(session),
            _ => false,
        };
    }
}
