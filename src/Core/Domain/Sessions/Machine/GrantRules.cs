using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Decides whether a grant approves a step. It approves one step at a time, so that its end stops the rest of a run.</summary>
internal static class GrantRules
{
    public static RuleHit Ended { get; } = new("grant.ended", "The grant that approved this step ended before the step started.");

    /// <summary>Returns the grant that approves the step. Once people have been asked about a run, only they decide on it.</summary>
    public static Grant? FindGrant(Session session, int step, DecisionContext context)
    {
        if (step > session.Steps.Length || session.Approvals.Any(approval => !approval.Request.Automatic)) return null;
        return ListUsableGrants(session, step, context).MaxBy(grant => grant.ExpiresAt);
    }

    /// <summary>Returns whether only a grant has approved the step, and that grant no longer applies.</summary>
    public static bool HasLostGrant(Session session, int step, DecisionContext context)
    {
        if (WindowRules.FindLostGrant(session, step, context) is not null) return true;
        if (session.Plan.GrantMatch is not null) return StandingGrantRules.FindLoss(session, step, context) is not null;
        if (HasLostPreviewGrant(session, step, context)) return true;
        if (session.Grant is not { } used || session.Plan.Steps[step - 1].Decision.Verdict == Verdict.Allow) return false;
        var covering = ApprovalGateEvaluator.GetCoveringApprovals(session, step, session.Steps[step - 1].Attempt);
        if (session.Approvals.Any(approval => !approval.Request.Automatic && covering.Contains(approval.Id))) return false;
        return ListUsableGrants(session, step, context).All(grant => grant.GrantId != used.GrantId);
    }

    /// <summary>Returns whether the end of a grant or of the start window can stop a step that was sent to its worker.</summary>
    public static bool CanLoseApproval(Session session, int step)
    {
        var isApprovedInAdvance = session.Plan.GrantMatch is not null || session.Origin?.Window is not null;
        if (isApprovedInAdvance && CleanupRules.IsOwed(session, step)) return false;
        return session.Grant is not null || session.Origin?.Window is not null || HasGrantedPreview(session);
    }

    /// <summary>Returns whether the hosts have found no credentials among the files of a read.</summary>
    public static bool HasPassedSearches(Session session, int step) =>
        session.Plan.Steps[step - 1].Inspection is not { Searches.IsDefaultOrEmpty: false }
        || session.Steps[step - 1].Inspection is { State: StepState.Succeeded };

    /// <summary>Lists the hosts that were unreachable during the check. They must not print unchecked files if they come back.</summary>
    public static ImmutableArray<NamedValue> ListUncheckedHosts(StepProgress step)
    {
        if (step.Inspection is not { State: StepState.Succeeded } inspection || step.InspectedAttempt != step.Attempt) return default;
        var down = inspection.Hosts.Values.Where(host => host.Reason == StepReason.Unreachable).ToList();
        return down.Count == 0 ? default : [.. down.Select(host => new NamedValue(host.Host, host.Detail ?? ""))];
    }

    public static RuleHit ExplainFailedSearch(StepProgress inspection)
    {
        var host = inspection.Hosts.Values.FirstOrDefault(host => host.State == StepState.Failed);
        var reason = host?.Detail ?? inspection.Detail;
        return new(Grant.NotCoveredRuleId, $"The grant does not cover this read on {host?.Host ?? "its target"}: {reason}.");
    }

    public static PlannedGate CreateGate(PlannedStep step, Grant grant) =>
        ApprovalGateEvaluator.CreateSingleStepGate(step, [CreateRule(grant)]) with { Automatic = true };

    public static RuleHit CreateRule(Grant grant) => new(Grant.RuleId, $"Approved under {grant.Describe()}.");

    public static bool HasGrantedPreview(Session session) => session.Plan.Steps.Any(PrivilegedPreviewRule.ReliesOnGrant);

    /// <summary>A preview no longer needs its grant once people have approved it or its command.</summary>
    private static bool HasLostPreviewGrant(Session session, int step, DecisionContext context)
    {
        var preview = session.Plan.Steps[step - 1];
        if (!PrivilegedPreviewRule.ReliesOnGrant(preview)) return false;
        var approved = session.Approvals.Where(approval => approval is { State: ApprovalState.Approved, Request.Automatic: false })
            .SelectMany(approval => approval.Request.StepNumbers);
        if (approved.Any(number => number == step || session.Plan.Steps[number - 1].Preview?.PreviewStepId == (preview.StepId ?? "")))
            return false;
        if (context is not { Grants: { } grants, Policy: { } policy }) return true;
        return !grants.Any(grant => grant.GetState(context.Now, policy.ReadGrantRevision) == GrantState.Active
            && grant.Scope.Environment == session.Plan.Environment
            && PrivilegedPreviewRule.IsCovered(preview, grant.Scope));
    }

    private static IEnumerable<Grant> ListUsableGrants(Session session, int step, DecisionContext context)
    {
        if (session.Plan.GrantScope is not { } needed || context is not { Grants: { } grants, Policy: { } policy }) return [];
        if (session.Plan.Steps[step - 1].IsCloudChange) return [];
        return grants.Where(grant => grant.GetState(context.Now, policy.ReadGrantRevision) == GrantState.Active
            && grant.Scope.Covers(needed)
            && grant.Votes.All(vote => !vote.MustBeIndependent() || AnswerDependencyAnalyzer.DescribeConflict(session, vote.By, [step]) is null));
    }
}
