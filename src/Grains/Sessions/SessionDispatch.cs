using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Finds a worker for the session, and takes the request back when none is wanted any more.</summary>
internal sealed class SessionDispatch(SessionContext context, StoredSession stored, SessionTargetLocks targets)
{
    private string? _withdrawFrom;

    /// <summary>Asks for a worker and commits the assignment; true when the session has one.</summary>
    public async ValueTask<bool> Seek(Session session)
    {
        if (session.Placement.NextTryAt > context.UtcNow) return false;

        // A session that waits for targets waits without a worker.
        if (session is { TargetsWaitSince: not null, State: SessionState.Queued } && await targets.Ask(session) is not { Taken: true }) return false;
        if (await Request(session) is not { } offer) return false;
        if (await stored.Commit(SessionMachine.Decide(session, offer, stored.Now("system")))) return true;
        WithdrawLater(session);
        context.RetryDue = true;
        return false;
    }

    /// <summary>The dispatcher's offer; null when the session has to wait: it is nudged when a worker is free.</summary>
    public async ValueTask<SessionInput.Offered?> Request(Session session)
    {
        DispatchReply? reply = null;
        await context.Attempt(async () => reply = await Queue(SessionFrames.DispatchKey(session)).Request(SessionFrames.Request(session)));
        if (reply is { Worker: { } worker }) return new(worker, reply.Transport, reply.StopsBetweenHosts);
        context.AskAgainAt = context.UtcNow + context.Options.SearchRefresh;
        return null;
    }

    /// <summary>How it stands with the session's request.</summary>
    public async ValueTask<DispatchExplanation?> Explain(Session session)
    {
        DispatchExplanation? explanation = null;
        await context.Attempt(async () => explanation = await Queue(SessionFrames.DispatchKey(session)).Explain(SessionFrames.Request(session)));
        return explanation;
    }

    /// <summary>Notes that the session's request is to be taken back with the next effects.</summary>
    public void WithdrawLater(Session session) => _withdrawFrom = SessionFrames.DispatchKey(session);

    /// <summary>Takes the request back, if that is due.</summary>
    public async ValueTask Withdraw()
    {
        if (_withdrawFrom is { } queue && await context.Attempt(() => Queue(queue).Withdraw(context.Id))) _withdrawFrom = null;
    }

    /// <summary>A session that was not created wants no worker.</summary>
    public ValueTask WithdrawUncreated() => stored.Current is null && (!stored.IsStale || context.IsLeaving) ? Withdraw() : default;

    /// <summary>
    /// The session was loaded: the dispatcher may still look for a worker that is not wanted, as the commit that ended the search may have had no
    /// answer.
    /// </summary>
    public void Restart(bool isRecent)
    {
        if (stored.Current is { Placement.HasWorker: true }) _withdrawFrom = null;
        else if (isRecent && stored.Current!.Placement.Kind == PlacementKind.None) WithdrawLater(stored.Current);
    }

    /// <summary>Notes that a commit ended the search for a worker.</summary>
    public void NoteCommit(Session? before, Session after)
    {
        if (before?.Placement.Kind == PlacementKind.Seeking && after.Placement.Kind == PlacementKind.None) WithdrawLater(after);
    }

    private IDispatch Queue(string key) => context.Grains.GetGrain<IDispatch>(key);
}
