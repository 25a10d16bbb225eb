using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Takes the session's targets and gives them back. A decision that needs them is made twice: once to see that it does, once with the answer; so a
/// session that finds its targets free writes nothing more than any other.
/// </summary>
internal sealed class SessionTargetLocks(SessionContext context, StoredSession stored, ITargetStore targets)
{
    /// <summary>Clocks of hosts may differ by this much. A release that comes late must not free what was taken again after it.</summary>
    private static readonly TimeSpan ClockDifference = TimeSpan.FromSeconds(3);

    private const int MostHolders = 3;
    private readonly HashSet<RunKey> _provenGone = [];
    private RunKey? _counted;
    private bool _releaseDue;

    /// <summary>
    /// The targets are asked for, or taken and the decision that stands on them is on its way to the store: other sessions must not be told that
    /// they are free.
    /// </summary>
    private bool _isTaking;

    /// <summary>Whether the session may still act on the targets that it has taken.</summary>
    public async Task<bool> AreHeld()
    {
        if (stored.Current is not { } session) return false;
        if (!session.Ended) return _isTaking || !SessionTargets.AreOver(session);
        return await AnyOrphan(session);
    }

    /// <summary>Decides; when the answer is to wait for targets, asks for them and decides again.</summary>
    public async ValueTask<Decision> Decide(SessionInput input, DecisionContext decisionContext)
    {
        var decision = SessionMachine.Decide(stored.Current, input, decisionContext);
        if (decision is Decision.Accepted accepted && AreNeeded(accepted.Session) && await Ask(accepted.Session) is { } reply)
            decision = SessionMachine.Decide(stored.Current, input, decisionContext with { Targets = reply });
        // A commit ends it, and here none follows.
        if (decision is not Decision.Accepted { Events.Count: > 0 }) _isTaking = false;
        return decision;
    }

    /// <summary>Whether a state waits for targets although its worker is ready.</summary>
    public static bool AreNeeded(Session after) => after is { TargetsWaitSince: not null, Placement.Ready: true };

    /// <summary>Asks for all targets at once; null when the locks cannot be asked now.</summary>
    public async ValueTask<TargetReply?> Ask(Session session)
    {
        TargetReply? reply = null;
        _isTaking = true;
        var request = new TargetRequest(session.Id, SessionTargets.Of(session.Plan), session.TargetsWaitSince ?? context.UtcNow);
        await context.Attempt(async () => reply = await Locks(session).Take(request));
        if (reply is { Taken: true }) return reply;
        _isTaking = false;
        context.AskAgainAt = context.UtcNow + context.Options.SearchRefresh;
        return reply;
    }

    /// <summary>Who has the session's targets, and how it stands with the first few of these sessions.</summary>
    public async ValueTask<(ImmutableArray<TargetLockView> Locks, ImmutableArray<SessionView> Holders)> Explain(Session session)
    {
        ImmutableArray<TargetLockView> locks = [];
        var holders = ImmutableArray.CreateBuilder<SessionView>();
        await context.Attempt(async () =>
        {
            locks = await Locks(session).Explain(session.Id, SessionTargets.Of(session.Plan));
            foreach (var holder in locks.Select(held => held.HeldBySession).Distinct().Take(MostHolders))
                if (await context.Grains.GetGrain<IExecutionSession>(holder.Value).View() is { } view) holders.Add(view);
        });
        return (locks, holders.DrainToImmutable());
    }

    /// <summary>Goes on when the targets that the session waits for are free; true when the wait is over.</summary>
    public async ValueTask<bool> Fetch(Session session) =>
        await Ask(session) is { Taken: true } reply
        && await stored.Commit(SessionMachine.Decide(session, new SessionInput.TargetsSeen(), stored.Now("system") with { Targets = reply }));

    /// <summary>Counts the attempt before its command leaves; false when that is not durable yet.</summary>
    public async ValueTask<bool> Count(Session session, Run run)
    {
        var step = session.Plan.Steps[run.Key.Step - 1];
        if (run.Key.IsRollback || step.ActionBudget is null || step.Targets.IsDefaultOrEmpty || _counted == run.Key) return true;
        if (
            !await context.Attempt(() => targets.Record(session.Tenant, step.Targets, session.Id, run.Key.Step, run.Key.Attempt, context.UtcNow))
        )
            return false;
        _counted = run.Key;
        return true;
    }

    /// <summary>The session was loaded: what was counted and given back is looked at again.</summary>
    public void Restart(bool isRecent)
    {
        _counted = null;
        if (isRecent) NoteRelease(stored.Current!);
    }

    /// <summary>No decision that stands on targets is under way any more.</summary>
    public void StopTaking() => _isTaking = false;

    /// <summary>A turn became durable.</summary>
    public void NoteCommit(Session after)
    {
        _isTaking = false;
        NoteRelease(after);
    }

    /// <summary>A worker that tells a run's result, whatever else becomes of it, has ended the run's process tree.</summary>
    public void NoteResults(IEnumerable<SessionFrame> frames)
    {
        if (stored.Current is not { Ended: true, Orphans.IsEmpty: false } session) return;
        foreach (var frame in frames.OfType<StepResultFrame>())
            if (_provenGone.Add(new(frame.AssignmentId, frame.StepNumber, frame.Attempt, frame.IsRollback)))
                _releaseDue = SessionTargets.Any(session.Plan);
    }

    /// <summary>Gives the targets back, if that is due.</summary>
    public async ValueTask Release(Session session)
    {
        if (!_releaseDue) return;

        if (SessionTargets.ArePartlyOver(session))
        {
            // Those who wait are looked at every few seconds.
            _releaseDue = !await context.Attempt(() =>
                targets.FreeOthers(session.Tenant, session.Id, [.. session.ActedOn], context.UtcNow + ClockDifference));
            return;
        }

        // Keep the targets locked while an orphaned run may still act; waiting sessions ask again until it is gone.
        if (!SessionTargets.AreOver(session) || await AnyOrphan(session) || await context.Attempt(() => Locks(session).Release(session.Id)))
            _releaseDue = false;
    }

    /// <summary>The locks of the session's tenant.</summary>
    public ITargetLocks Locks(Session session) => context.Grains.GetGrain<ITargetLocks>(session.Tenant.Value);

    /// <summary>Notes that targets have to be given back: after the end, or while people decide those to which nothing was done.</summary>
    private void NoteRelease(Session after)
    {
        // Asked before its first command, it has taken none.
        if (after.State == SessionState.WaitingForApproval && !after.Steps.Any(s => s.Dispatched)) return;
        if (SessionTargets.Any(after.Plan) && (SessionTargets.AreOver(after) || SessionTargets.ArePartlyOver(after))) _releaseDue = true;
    }

    private async ValueTask<bool> AnyOrphan(Session session)
    {
        foreach (var orphan in session.Orphans)
            if (!await IsGone(session, orphan)) return true;
        return false;
    }

    private async ValueTask<bool> IsGone(Session session, OrphanRun orphan)
    {
        if (orphan.Until <= context.UtcNow || _provenGone.Contains(orphan.Key)) return true;
        var since = session.CompletedAt ?? orphan.Until;
        var gone = false;
        await context.Attempt(async () =>
            gone = await context.Grains.GetGrain<IAgentWorker>(orphan.Worker.Value).HasLetGo(orphan.Key.Assignment, since)
        );
        return gone;
    }
}
