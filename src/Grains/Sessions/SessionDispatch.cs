using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Requests a worker for the session from the dispatcher, and withdraws the request when no worker is needed any more.</summary>
internal sealed class SessionDispatch(SessionContext context, StoredSession stored, SessionTargetLocks targets)
{
    private string? _withdrawFrom;

    /// <summary>Requests a worker and commits the assignment. Returns true if a worker was assigned.</summary>
    public async ValueTask<bool> Seek(Session session)
    {
        if (session.Placement.NextTryAt > context.UtcNow) return false;

        // Do not hold a worker while the session waits for target locks.
        if (session is { TargetsWaitSince: not null, State: SessionState.Queued } && await targets.Ask(session) is not { Taken: true }) return false;
        if (await Request(session) is not { } offer) return false;
        if (await stored.Commit(SessionMachine.Decide(session, offer, stored.Now("system")))) return true;
        WithdrawLater(session);
        context.RetryDue = true;
        return false;
    }

    /// <summary>
    /// Returns the dispatcher's offer, or null if the session must wait. The dispatcher notifies the session when a worker becomes free.
    /// </summary>
    public async ValueTask<SessionInput.Offered?> Request(Session session)
    {
        DispatchReply? reply = null;
        await context.Attempt(async () => reply = await Queue(SessionFrames.DispatchKey(session)).Request(SessionFrames.Request(session)));
        if (reply is { Worker: { } worker }) return new(worker, reply.Transport, reply.StopsBetweenHosts);
        context.AskAgainAt = context.UtcNow + context.Options.SearchRefresh;
        return null;
    }

    /// <summary>Returns the request's queue position and how each worker matches it, or null if the dispatcher cannot be reached.</summary>
    public async ValueTask<DispatchExplanation?> Explain(Session session)
    {
        DispatchExplanation? explanation = null;
        await context.Attempt(async () => explanation = await Queue(SessionFrames.DispatchKey(session)).Explain(SessionFrames.Request(session)));
        return explanation;
    }

    /// <summary>Marks the worker request to be withdrawn the next time effects are applied.</summary>
    public void WithdrawLater(Session session) => _withdrawFrom = SessionFrames.DispatchKey(session);

    /// <summary>Withdraws the worker request if a withdrawal is pending.</summary>
    public async ValueTask Withdraw()
    {
        if (_withdrawFrom is { } queue && await context.Attempt(() => Queue(queue).Withdraw(context.Id))) _withdrawFrom = null;
    }

    /// <summary>Withdraws the worker request of a session whose creation was not committed.</summary>
    public ValueTask WithdrawUncreated() => stored.Current is null && (!stored.IsStale || context.IsLeaving) ? Withdraw() : default;

    /// <summary>
    /// Updates the pending withdrawal after the session is loaded. The dispatcher may still hold an obsolete request if the commit that
    /// ended the search had an unknown outcome.
    /// </summary>
    public void Restart(bool isRecent)
    {
        if (stored.Current is { Placement.HasWorker: true }) _withdrawFrom = null;
        else if (isRecent && stored.Current!.Placement.Kind == PlacementKind.None) WithdrawLater(stored.Current);
    }

    /// <summary>Schedules a withdrawal if the commit ended the search for a worker without an assignment.</summary>
    public void NoteCommit(Session? before, Session after)
    {
        if (before?.Placement.Kind == PlacementKind.Seeking && after.Placement.Kind == PlacementKind.None) WithdrawLater(after);
    }

    private IDispatch Queue(string key) => context.Grains.GetGrain<IDispatch>(key);
}
