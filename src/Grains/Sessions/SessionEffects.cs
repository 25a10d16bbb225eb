using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Makes the world match the session's state: workers, dispatcher, approval tasks, target locks. Every effect is idempotent by a key from the state,
/// so it may be repeated. One that fails is tried again by the timer.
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
    /// <summary>Effects may lead to events and these to effects; more rounds than this in one turn would be a bug, and the timer goes on.</summary>
    private const int MostRounds = 16;

    /// <summary>
    /// A session that ended longer ago has given back what it held: what is loaded of it later is only read.
    /// </summary>
    private static readonly TimeSpan RecentEnd = TimeSpan.FromHours(1);

    private SessionInput? _workerUpdate;

    /// <summary>Whether the worker's grain reported a change that the session has not taken over yet.</summary>
    public bool HasWorkerUpdate => _workerUpdate is not null;

    /// <summary>Applies every effect that is due, and sets the timer.</summary>
    public async Task Apply()
    {
        context.RetryDue = HasWorkerUpdate;
        targets.StopTaking();
        await dispatch.WithdrawUncreated();
        for (var round = 0; round < MostRounds && stored is { Current: { } session, IsStale: false }; round++)
            if (!await Apply(session)) break;
        deadlines.Arm();
    }

    /// <summary>The session was loaded: which effects were applied is not known, so all of them are due again.</summary>
    public void Restart()
    {
        var isRecent = stored.Current is { } session && (!session.Ended || session.CompletedAt > context.UtcNow - RecentEnd);
        worker.Restart(isRecent);
        approvals.Restart();
        targets.Restart(isRecent);
        dispatch.Restart(isRecent);
        deadlines.Restart();
    }

    /// <summary>Notes what a commit took from a worker, the dispatcher or the target locks, so that they are told.</summary>
    public void NoteCommit(Session? before, Session after)
    {
        deadlines.NoteCommit();
        worker.NoteCommit(before, after);
        dispatch.NoteCommit(before, after);
        targets.NoteCommit(after);
    }

    /// <summary>
    /// Takes over that the worker was lost or is back. Its grain reports a change once, so it is kept until it is committed, over an outage of the
    /// store too.
    /// </summary>
    public Task TakeWorkerUpdate(SessionInput update)
    {
        _workerUpdate = update;
        return TakeWorkerUpdate();
    }

    /// <summary>Takes over the change that was kept.</summary>
    public async Task TakeWorkerUpdate()
    {
        // Back: what is sent again must still be wanted, also when another activation wrote meanwhile. Lost: the append is the fence.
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

    /// <summary>A channel opened: what was sent down the old one may be lost, and a worker that lost the session has to hear it.</summary>
    private void HandleReconnect(SessionInput.WorkerBack back)
    {
        if (stored.Current is not { } session) return;
        if (session.IsCurrent(back.Worker, back.Assignment)) worker.ForgetSent();
        else worker.Dismiss(back.Worker, back.Assignment);
    }

    /// <summary>One round; true when an effect led to a new state and there may be more to do.</summary>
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
