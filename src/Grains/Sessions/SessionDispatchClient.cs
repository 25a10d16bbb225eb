using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Requests a worker for the session from the dispatcher, and withdraws the request when no worker is needed any more.</summary>
internal sealed class SessionDispatchClient(SessionContext context, StoredSession stored, SessionTargetLocks targets)
{
    private string? _pendingWithdrawalKey;

    /// <summary>Requests a worker and commits the assignment. Returns true if a worker was assigned.</summary>
    public async ValueTask<bool> TryAssignWorkerAsync(Session session)
    {
        if (session.Placement.NextTryAt > context.UtcNow) return false;

        // Do not hold a worker while the session waits for target locks.
        var needsLocks = session is { TargetsWaitSince: not null, State: SessionState.Queued };
        var acquired = needsLocks ? await targets.AcquireOrRecordHolderAsync(session) : null;
        if (needsLocks && acquired is null) return false;
        if (await RequestWorkerAsync(session) is not { } offer)
        {
            if (acquired is not null) await targets.RecordHolderAsync(acquired);
            return false;
        }

        if (await stored.TryCommitDecisionAsync(SessionMachine.HandleInput(session, offer, stored.CreateDecisionContext("system")))) return true;
        ScheduleWithdrawal(session);
        context.IsRetryDue = true;
        return false;
    }

    /// <summary>
    /// Returns the dispatcher's offer, or null if the session must wait. The dispatcher notifies the session when a worker becomes free.
    /// </summary>
    public async ValueTask<SessionInput.WorkerOffered?> RequestWorkerAsync(Session session)
    {
        DispatchReply? reply = null;
        await context.TryApplyEffectAsync(async () => reply = await GetDispatcher(SessionFrameFactory.GetDispatcherKey(session))
            .RequestWorkerAsync(SessionFrameFactory.CreateDispatchRequest(session)));
        if (reply is { Worker: { } worker })
            return new(worker, reply.Transport, reply.StopsBetweenHosts, reply.Release, reply.CanEstimate, reply.Choice, reply.ContainerLimits);
        context.NextRequestAt = context.UtcNow + context.Options.DispatchRefreshInterval;
        return null;
    }

    /// <summary>Returns the request's queue position and how each worker matches it, or null if the dispatcher cannot be reached.</summary>
    public async ValueTask<DispatchExplanation?> ExplainRequestAsync(Session session)
    {
        DispatchExplanation? explanation = null;
        await context.TryApplyEffectAsync(async () => explanation = await GetDispatcher(SessionFrameFactory.GetDispatcherKey(session))
            .ExplainWaitAsync(SessionFrameFactory.CreateDispatchRequest(session)));
        return explanation;
    }

    /// <summary>Marks the worker request to be withdrawn the next time effects are applied.</summary>
    public void ScheduleWithdrawal(Session session) => _pendingWithdrawalKey = SessionFrameFactory.GetDispatcherKey(session);

    /// <summary>Withdraws the worker request if a withdrawal is pending.</summary>
    public async ValueTask WithdrawIfScheduledAsync()
    {
        if (_pendingWithdrawalKey is { } key && await context.TryApplyEffectAsync(() => GetDispatcher(key).WithdrawRequestAsync(context.Id)))
            _pendingWithdrawalKey = null;
    }

    /// <summary>Withdraws the worker request of a session whose creation was not committed.</summary>
    public ValueTask WithdrawIfNotCreatedAsync() =>
        stored.Current is null && (!stored.IsStale || context.IsDeactivating) ? WithdrawIfScheduledAsync() : default;

    /// <summary>
    /// Updates the pending withdrawal after the session is loaded. The dispatcher may still hold an obsolete request if the commit that
    /// ended the search had an unknown outcome.
    /// </summary>
    public void ResetAfterLoad(bool isRecent)
    {
        if (stored.Current is { Placement.HasWorker: true }) _pendingWithdrawalKey = null;
        else if (isRecent && stored.Current!.Placement.Kind == PlacementKind.None) ScheduleWithdrawal(stored.Current);
    }

    /// <summary>Schedules a withdrawal if the commit ended the search for a worker without an assignment.</summary>
    public void HandleCommit(Session? before, Session after)
    {
        // A session can request a worker and end within the commit that creates it.
        var hasRequested = before is null ? after.Ended : before.Placement.Kind == PlacementKind.Seeking;
        if (hasRequested && after.Placement.Kind == PlacementKind.None) ScheduleWithdrawal(after);
    }

    private IDispatch GetDispatcher(string key) => context.Grains.GetGrain<IDispatch>(key);
}
