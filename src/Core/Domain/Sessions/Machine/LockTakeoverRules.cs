using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>A takeover, with the user who asked for it.</summary>
internal sealed record RequestedTakeover(LockTakeover Locks, string By, string Reason);

/// <summary>
/// Lets a waiting run take over a paused run's locks. The paused run commits that it yields them before their rows are released, and it
/// reacquires them before it acts again, so the two never act on a target at the same time.
/// </summary>
internal static class LockTakeoverRules
{
    private const string RuleId = "target.takeover";

    /// <summary>Returns whether the session waits for locks, or for an approval after which it will need them.</summary>
    public static bool CanRequest(Session session) => session.State switch
    {
        SessionState.Queued or SessionState.Executing => session.TargetsWaitSince is not null,
        SessionState.WaitingForApproval =>
            !session.HoldsTargets && session.Steps.Any(step => step.IsAhead && !session.Plan.Steps[step.Number - 1].Locks.IsDefaultOrEmpty),
        _ => false,
    };

    /// <summary>Returns the takeovers that the session has not requested yet.</summary>
    public static IEnumerable<LockTakeover> FindOffers(Session session, ImmutableArray<TargetLockView> locks, ImmutableArray<SessionView> holders) =>
        from holder in holders
        where holder.PauseEventId is not null
        let targets = locks.Where(held => held.HeldBySession == holder.SessionId).Select(held => held.Target)
        let offer = new LockTakeover(holder.SessionId, [.. targets], holder.PauseEventId!.Value, holder.HasUnknownOutcome)
        where !IsRequested(session, offer)
        select offer;

    public static bool IsRequested(Session session, LockTakeover offer) =>
        session.Takeovers.Any(known => known.Locks.HeldBySession == offer.HeldBySession && known.Locks.PauseEventId == offer.PauseEventId);

    public static bool MustReacquire(Session session, SessionCommand command) =>
        session is { State: SessionState.Paused, YieldedTargets.IsEmpty: false }
        && command is GiveDirective { Directive: not DirectiveKind.Cancel } or RollBackSession or AnswerStep;

    public static bool MayStillBeRunning(StepProgress step)
    {
        if (step.RollbackOutcome == StepOutcome.Unknown)
            return true;
        if (step.State != StepState.Failed)
            return step.IsAhead && step.FollowsUnknownOutcome;
        return step.Outcome == StepOutcome.Unknown || step.Hosts.Values.Any(host => host.Outcome == StepOutcome.Unknown);
    }

    /// <summary>Puts the session's takeovers first among the reasons that approvers see.</summary>
    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<RuleHit> rules)
    {
        if (session.Takeovers.IsEmpty)
            return rules;
        return [.. session.Takeovers.Select(ToRule), .. rules.Where(rule => rule.Id != RuleId)];
    }

    /// <summary>Returns null unless the session is paused and has lost locks at some point.</summary>
    public static string? FormatWarning(Session session)
    {
        if (session is not { State: SessionState.Paused, TakenOverBy: { } successor })
            return null;
        var warning = $"Run {successor} took over this run's lock, so its targets may have changed.";
        int[] written = [.. RollbackStepSelector.SelectAllSteps(session).Where(n => !session.Plan.Steps[n - 1].Rollback!.Automatic).Order()];
        if (written.Length == 0)
            return warning;
        return $"{warning} The written rollback of {session.Labels.Mention(written)} cannot detect such changes and may overwrite them.";
    }

    public static Session ApplyRequested(Session session, SessionDirective e)
    {
        var others = session.Takeovers.Where(known => e.Takeovers.All(locks => locks.HeldBySession != known.Locks.HeldBySession));
        return session with { Takeovers = [.. others, .. e.Takeovers.Select(locks => new RequestedTakeover(locks, e.CausedBy, e.Reason))] };
    }

    public static Session ApplyYielded(Session session, SessionDirective e)
    {
        var targets = session.ActedOn.Intersect(e.Takeovers.SelectMany(locks => locks.Targets));
        return session with
        {
            HoldsTargets = false,
            ActedOn = session.ActedOn.Except(targets),
            YieldedTargets = session.YieldedTargets.Union(targets),
            TakenOverBy = e.TakenOverBy,
            RollbackIfStoppedBy = null,
            // Taking over after an unknown outcome needs a confirmation that the command has ended.
            Orphans = e.Takeovers.Any(locks => locks.HasUnknownOutcome) ? [] : session.Orphans,
        };
    }

    public static Session ApplyReacquired(Session session) =>
        session with { ActedOn = session.ActedOn.Union(session.YieldedTargets), YieldedTargets = SessionTargetRules.EmptySet };

    private static RuleHit ToRule(RequestedTakeover takeover)
    {
        var targets = PauseMessages.FormatNameList([.. takeover.Locks.Targets]);
        var text = $"Takes over the lock on {targets} from paused run {takeover.Locks.HeldBySession}.";
        if (takeover.Locks.HasUnknownOutcome)
            text += $" That run's command has an unknown outcome, and {takeover.By} confirmed that it has ended.";
        return new(RuleId, $"{text} Requested by {takeover.By}: {takeover.Reason}");
    }
}
