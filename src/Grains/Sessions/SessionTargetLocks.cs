using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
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
    /// <summary>The maximum clock skew between servers. A late release must not free a lock that was acquired again after it.</summary>
    private static readonly TimeSpan ClockDifference = TimeSpan.FromSeconds(3);

    private const int MostHolders = 3;
    private readonly HashSet<RunKey> _provenGone = [];
    private RunKey? _counted;
    private bool _releaseDue;

    /// <summary>
    /// True from the lock request until the decision that relies on the locks is committed. During that time the targets must not be
    /// reported as free.
    /// </summary>
    private bool _isTaking;

    /// <summary>Returns whether the session may still act on the targets that it has locked.</summary>
    public async Task<bool> AreHeld()
    {
        if (stored.Current is not { } session) return false;
        if (!session.Ended) return _isTaking || !SessionTargets.AreOver(session);
        return await AnyOrphan(session);
    }

    /// <summary>Evaluates an input. If the result is to wait for targets, requests the locks and evaluates the input again.</summary>
    public async ValueTask<Decision> Decide(SessionInput input, DecisionContext decisionContext)
    {
        var decision = SessionMachine.Decide(stored.Current, input, decisionContext);
        if (decision is Decision.Accepted accepted && AreNeeded(accepted.Session) && await Ask(accepted.Session) is { } reply)
            decision = SessionMachine.Decide(stored.Current, input, decisionContext with { Targets = reply });
        // A commit normally clears this flag, but no commit follows this decision.
        if (decision is not Decision.Accepted { Events.Count: > 0 }) _isTaking = false;
        return decision;
    }

    /// <summary>Returns whether the session has a ready worker but is still waiting for target locks.</summary>
    public static bool AreNeeded(Session after) => after is { TargetsWaitSince: not null, Placement.Ready: true };

    /// <summary>Requests all target locks atomically. Returns null if the lock grain cannot be reached.</summary>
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

    /// <summary>Returns the locks that other sessions hold on this session's targets, and the state of the first few holders.</summary>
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

    /// <summary>
    /// Requests the locks that the session is waiting for and commits the result if they are granted. Returns true if the wait is over.
    /// </summary>
    public async ValueTask<bool> Fetch(Session session) =>
        await Ask(session) is { Taken: true } reply
        && await stored.Commit(SessionMachine.Decide(session, new SessionInput.TargetsSeen(), stored.Now("system") with { Targets = reply }));

    /// <summary>
    /// Records the attempt against the targets' action budget before its command is sent. Returns false if it could not be stored.
    /// </summary>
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

    /// <summary>After the session is loaded, forgets which attempt was recorded and rechecks whether locks must be released.</summary>
    public void Restart(bool isRecent)
    {
        _counted = null;
        if (isRecent) NoteRelease(stored.Current!);
    }

    /// <summary>Records that no decision that relies on the locks is in progress any more.</summary>
    public void StopTaking() => _isTaking = false;

    /// <summary>Ends the lock acquisition after a commit and schedules a release if the locks are no longer needed.</summary>
    public void NoteCommit(Session after)
    {
        _isTaking = false;
        NoteRelease(after);
    }

    /// <summary>
    /// Marks orphaned attempts as finished. A result frame proves that the attempt's process tree has exited, even if the frame is refused.
    /// </summary>
    public void NoteResults(IEnumerable<SessionFrame> frames)
    {
        if (stored.Current is not { Ended: true, Orphans.IsEmpty: false } session) return;
        foreach (var frame in frames.OfType<StepResultFrame>())
            if (_provenGone.Add(new(frame.AssignmentId, frame.StepNumber, frame.Attempt, frame.IsRollback)))
                _releaseDue = SessionTargets.Any(session.Plan);
    }

    /// <summary>Releases the target locks if a release is pending.</summary>
    public async ValueTask Release(Session session)
    {
        if (!_releaseDue) return;

        if (SessionTargets.ArePartlyOver(session))
        {
            // Waiting sessions need no notification: the lock grain rechecks them every few seconds.
            _releaseDue = !await context.Attempt(() =>
                targets.FreeOthers(session.Tenant, session.Id, [.. session.ActedOn], context.UtcNow + ClockDifference));
            return;
        }

        // Keep the targets locked while an orphaned attempt may still act. Waiting sessions retry until it has ended.
        if (!SessionTargets.AreOver(session) || await AnyOrphan(session) || await context.Attempt(() => Locks(session).Release(session.Id)))
            _releaseDue = false;
    }

    public ITargetLocks Locks(Session session) => context.Grains.GetGrain<ITargetLocks>(session.Tenant.Value);

    /// <summary>
    /// Schedules a release of all targets when the session has ended, or of its untouched targets while it waits for a person.
    /// </summary>
    private void NoteRelease(Session after)
    {
        // A session that waits for approval before its first command holds no locks yet.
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
