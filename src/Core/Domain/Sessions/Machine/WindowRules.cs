using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Determines whether a run is waiting for, or has missed, its <see cref="RunWindow"/>.</summary>
internal static class WindowRules
{
    public static RuleHit ResultsChanged { get; } =
        new("window.changed", "The checks and previews were repeated at the start time, and their results differ from what was approved.");

    /// <summary>Returns the run's window until the run has started, and then null.</summary>
    public static RunWindow? FindPendingWindow(Session session)
    {
        if (session is not { Origin.Window: { } window, Ended: false }) return null;
        var held = RunWindowRule.ListHeldSteps(session.Plan).Select(step => session.Steps[step.Number - 1]).ToList();
        if (held.Exists(HasBegun)) return null;

        // A run that has nothing to change starts with its first read.
        var onlyReads = held.TrueForAll(step => step.State == StepState.Skipped);
        return onlyReads && session.Steps.Any(step => step.StartedAt >= window.StartAt) ? null : window;
    }

    /// <summary>The wall clock counts too, because the steady clock lags after a machine was suspended.</summary>
    public static bool IsMissed(Session session, DecisionContext context) =>
        session.Run is null && FindPendingWindow(session) is { } window && (context.Now >= window.StartBy || context.WallClockTime >= window.StartBy);

    /// <summary>Returns whether the run's first change was sent in time, but waited on its worker until the window had closed.</summary>
    public static bool IsStartingLate(Session session, DateTimeOffset now) =>
        session is { Origin.Window: { } window, Run: { Started: false, Key.IsRollback: false } attempt }
        && now >= window.StartBy
        && attempt.Since < window.StartBy
        && RunWindowRule.ListHeldSteps(session.Plan).FirstOrDefault(step => HasBegun(session.Steps[step.Number - 1]))?.Number == attempt.Key.Step
        && !session.Steps[attempt.Key.Step - 1].ActedBefore;

    /// <summary>Returns the start time while the run is queued for it, or null.</summary>
    public static DateTimeOffset? GetScheduledTime(Session session) =>
        session.Origin?.Window is { } window && session.Placement.NextTryAt == window.StartAt ? window.StartAt : null;

    /// <summary>Tells approvers about the window as a rule, which clients of every release show.</summary>
    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<RuleHit> rules)
    {
        if (FindPendingWindow(session) is not { } window) return rules;
        List<RuleHit> added = [new("window.start", $"The run starts {window.Describe()}. Its checks and previews can also run before that.")];
        if (RunWindowRule.DescribeLaterWait(session.Plan) is { } warning) added.Add(new("window.later-wait", warning));
        if (session.LastAt >= window.StartAt && session.Steps.Any(step => HasOutdatedApproval(session, step))) added.Insert(0, ResultsChanged);
        return [.. added.Union(rules)];
    }

    /// <summary>Returns the step's approval and the reason, if its grant has stopped. Expiry only limits when the run starts.</summary>
    public static (ApprovalRequest Request, RuleHit Reason)? FindLostGrant(Session session, int step, DecisionContext context)
    {
        if (session.Origin?.Window is null || session.Plan.Steps[step - 1] is { IsProvenReadOnly: true, Decision.Verdict: Verdict.Allow })
            return null;
        if (CleanupRules.IsOwed(session, step)) return null;
        var covering = ApprovalGateEvaluator.GetCoveringApprovals(session, step, session.Steps[step - 1].Attempt);
        foreach (var approval in session.Approvals.Reverse().Where(approval => covering.Contains(approval.Id)))
        {
            if (Grant.FromApproval(approval)?.GrantId is { } id && DescribeLoss(id, context) is { } problem)
                return (approval.Request, new(Grant.NotCoveredRuleId, $"{id} no longer covers this run. {problem}"));

            // This approval replaced the earlier ones.
            if (approval.Request.Rules.Any(rule => rule.Id == Grant.NotCoveredRuleId)) break;
        }

        return null;
    }

    /// <summary>Returns whether a preview's command deletes only the listed files, so that newer matches need no new approval.</summary>
    public static bool IsApprovedDeletionList(Session session, StepProgress preview) =>
        preview.State == StepState.Succeeded
        && session.Plan.Steps[preview.Number - 1] is { IsDryRun: true, HostChange.Probe: { } probe }
        && HostCommandAnalyzer.ReadMatches(probe).Calls is [_, ..] calls
        && calls.All(call => call.Enforcement == MatchEnforcement.Limited);

    private static string? DescribeLoss(string id, DecisionContext context) => context.Grants?.FirstOrDefault(grant => grant.GrantId == id) switch
    {
        null => "It could not be read.",
        { RevokedBy: { } person } => $"{person} revoked it.",
        var grant => grant.Stop?.Reason,
    };

    private static bool HasBegun(StepProgress step) =>
        step is { State: StepState.Running or StepState.Succeeded } or { MayHaveActed: true } or { RollbackAttempt: > 0 };

    private static bool HasOutdatedApproval(Session session, StepProgress step) =>
        step is { IsFilled: true, Dispatched: false }
        && session.IsStepApproved(step.Number, step.Attempt - 1)
        && !session.IsStepApproved(step.Number, step.Attempt);
}
