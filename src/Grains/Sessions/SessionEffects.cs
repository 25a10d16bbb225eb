using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Applies the side effects that the session's state requires to workers, the dispatcher, approval tasks and target locks. Every effect is
/// idempotent, keyed by the state, so the timer can safely retry one that fails.
/// </summary>
internal sealed class SessionEffects(
    StoredSession stored,
    SessionContext context,
    SessionDeadlines deadlines,
    SessionDispatch dispatch,
    SessionWorkerLink worker,
    SessionTargetLocks targets,
    SessionApprovals approvals,
    SecondOpinion opinion,
    SessionChangeCheck changeCheck
)
{
    /// <summary>
    /// Limits the rounds per turn, because effects can produce events that need more effects. Reaching the limit indicates a bug; the timer
    /// continues the work.
    /// </summary>
    private const int MostRounds = 16;

    /// <summary>A session that ended longer ago than this has released its resources, so loading it triggers no effects.</summary>
    private static readonly TimeSpan RecentEnd = TimeSpan.FromHours(1);

    private SessionInput? _workerUpdate;

    /// <summary>Whether the worker grain reported a change that the session has not applied yet.</summary>
    public bool HasWorkerUpdate => _workerUpdate is not null;

    /// <summary>Applies all pending effects and sets the timer.</summary>
    public async Task Apply()
    {
        context.RetryDue = HasWorkerUpdate;
        targets.StopTaking();
        await dispatch.WithdrawUncreated();
        for (var round = 0; round < MostRounds && stored is { Current: { } session, IsStale: false }; round++)
            if (!await Apply(session)) break;
        deadlines.Arm();
    }

    /// <summary>Marks all effects as pending after the session is loaded, because it is unknown which ones were applied.</summary>
    public void Restart()
    {
        var isRecent = stored.Current is { } session && (!session.Ended || session.CompletedAt > context.UtcNow - RecentEnd);
        worker.Restart(isRecent);
        approvals.Restart();
        targets.Restart(isRecent);
        dispatch.Restart(isRecent);
        deadlines.Restart();
    }

    /// <summary>Records which worker, dispatcher request or target locks a commit gave up, so that they are released.</summary>
    public void NoteCommit(Session? before, Session after)
    {
        deadlines.NoteCommit();
        worker.NoteCommit(before, after);
        dispatch.NoteCommit(before, after);
        targets.NoteCommit(after);
    }

    /// <summary>
    /// Applies a report that the worker was lost or has reconnected. The worker grain reports each change only once, so the update is
    /// retained until it is committed, even across a store outage.
    /// </summary>
    public Task TakeWorkerUpdate(SessionInput update)
    {
        _workerUpdate = update;
        return TakeWorkerUpdate();
    }

    /// <summary>Applies the retained worker update, if there is one.</summary>
    public async Task TakeWorkerUpdate()
    {
        // On reconnect, check for writes by another activation so that no obsolete frame is resent. On loss no check is needed, because a
        // stale append conflicts.
        if (_workerUpdate is { } update && await (update is SessionInput.WorkerBack ? stored.CatchUp() : stored.Refresh()))
        {
            if (
                stored.Current is null
                || SessionMachine.Decide(stored.Current, update, stored.Now("system")) is not Decision.Accepted accepted
                || await stored.Commit(accepted.Session, accepted.Events, new()) == AppendOutcome.Committed
            )
            {
                _workerUpdate = null;
                if (update is SessionInput.WorkerBack back) HandleReconnect(back);
            }
        }

        await Apply();
    }

    /// <summary>
    /// Handles a new worker channel. Frames sent on the old channel may have been lost and are resent. A worker whose assignment has ended
    /// is told so.
    /// </summary>
    private void HandleReconnect(SessionInput.WorkerBack back)
    {
        if (stored.Current is not { } session) return;
        if (session.IsCurrent(back.Worker, back.Assignment)) worker.ForgetSent();
        else worker.Dismiss(back.Worker, back.Assignment);
    }

    /// <summary>Applies one round of effects. Returns true if the state changed, in which case more effects may be pending.</summary>
    private async ValueTask<bool> Apply(Session session)
    {
        await worker.ReleaseWorkers(session);
        await dispatch.Withdraw();
        await approvals.VoidLeftTasks(session);
        await targets.Release(session);
        if (session.Ended) return false;
        await worker.Update(session);
        return session switch
        {
            { State: SessionState.WaitingForApproval } => await approvals.Synchronize() && !ReferenceEquals(session, stored.Current),
            { Placement.Kind: PlacementKind.Seeking } => await dispatch.Seek(session),
            { Placement.Kind: PlacementKind.Offered } or { Run: not null } => false,
            { State: SessionState.Executing } when changeCheck.IsDue(session) => await changeCheck.ContinueAsync(session),
            { TargetsWaitSince: not null, Placement.Ready: true } => await targets.Fetch(session),
            { State: SessionState.Executing } => await opinion.Ask(session),
            _ => false,
        };
    }
}
