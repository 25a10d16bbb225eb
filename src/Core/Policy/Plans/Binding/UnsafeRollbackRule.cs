using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>
/// Plans a step as irreversible if its automatic rollback was accepted before release 1.0.0, but could restore a service's data from before
/// the service stopped. Policy then treats it like any other irreversible step. In a newer runbook, the step is refused instead.
/// </summary>
internal sealed class UnsafeRollbackRule(PlanningContext context)
{
    internal const string RuleId = "rollback.auto-removed";

    private readonly Dictionary<int, RuleHit> _notices = [];

    /// <summary>Returns whether the step must lose its automatic rollback, and remembers why.</summary>
    public bool TryRemove(PlannedStep planned, RunbookStep step)
    {
        if (!context.Request.PredatesV1 || planned.AllHosts.IsEmpty)
            return false;
        if (new HostChangePlanner(context).FindOnlyLateStop(planned, step) is not { } problem)
            return false;
        _notices[planned.Number] = new(RuleId, $"Step {planned.Number} runs without its automatic rollback, because {problem}.");
        return true;
    }

    public PolicyDecision ApplyToDecision(PolicyDecision decision, int stepNumber) =>
        _notices.TryGetValue(stepNumber, out var notice) ? decision with { Rules = decision.Rules.Add(notice) } : decision;

    public static IEnumerable<string> ListNotices(SessionPlan plan) => plan.Steps
        .Where(step => step is { Irreversible: true, Omitted: null })
        .DistinctBy(step => step.Command)
        .SelectMany(step => step.Decision.Rules)
        .Where(rule => rule.Id == RuleId)
        .Select(rule => rule.Reason);
}
