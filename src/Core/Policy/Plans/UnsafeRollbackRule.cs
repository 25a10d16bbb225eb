using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Plans a step as irreversible if its automatic rollback was accepted before release 1.0.0, but could restore a service's data from before
/// the service stopped. Policy then treats it like any other irreversible step. In a newer runbook, the step is refused instead.
/// </summary>
internal static class UnsafeRollbackRule
{
    internal const string RuleId = "rollback.auto-removed";

    /// <summary>Returns the request with those steps marked, or null if there are none.</summary>
    public static CompileRequest? MarkSteps(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile)
    {
        if (!request.PredatesV1)
            return null;
        var notices = request.RemovedRollbacks;
        var marked = new HashSet<RunbookStep>(ReferenceEqualityComparer.Instance);
        foreach (var (planned, step) in steps.Where(entry => !entry.Step.IsPreview && !entry.Planned.Hosts.IsDefaultOrEmpty))
        {
            var isInferred = request.InfersRollbacks && StepFailureRules.LacksRollback(step, planned.Phase, step.Destructive, profile);
            if (!isInferred && step.Rollback is not { IsAutomatic: true })
                continue;
            if (HostChangePlanner.FindOnlyLateStop(planned, step, request) is not { } problem)
                continue;
            marked.Add(step);
            notices = notices.SetItem(planned.Number, new(RuleId, $"Step {planned.Number} runs without its automatic rollback, because {problem}."));
        }

        if (marked.Count == 0)
            return null;
        var runbook = request.Runbook;
        runbook = runbook with { Prechecks = Mark(runbook.Prechecks), Steps = Mark(runbook.Steps), Postchecks = Mark(runbook.Postchecks) };
        return request with { Runbook = runbook, RemovedRollbacks = notices };

        ImmutableArray<RunbookStep> Mark(ImmutableArray<RunbookStep> phase) =>
            [.. phase.Select(step => marked.Contains(step) ? step with { Rollback = null, RequiresRollback = false, Irreversible = true } : step)];
    }

    public static PolicyDecision ApplyToDecision(PolicyDecision decision, int stepNumber, CompileRequest request) =>
        request.RemovedRollbacks.TryGetValue(stepNumber, out var notice) ? decision with { Rules = decision.Rules.Add(notice) } : decision;

    public static IEnumerable<string> ListNotices(SessionPlan plan) => plan.Steps
        .Where(step => step is { Irreversible: true, Omitted: null })
        .DistinctBy(step => step.Command)
        .SelectMany(step => step.Decision.Rules)
        .Where(rule => rule.Id == RuleId)
        .Select(rule => rule.Reason);
}
