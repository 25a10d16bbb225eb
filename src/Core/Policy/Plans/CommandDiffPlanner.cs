using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Gives preview steps to the ad hoc commands that had one in release 1.0.0, because programs rely on their numbers. Only those that cost no
/// approval and cause no refusal are kept. What they report on hosts is up to <see cref="InspectionPlanner"/>.
/// </summary>
public static class CommandDiffPlanner
{
    /// <summary>Returns the commands with previews, or null if no approver would see one.</summary>
    /// <param name="plain">The plan of <paramref name="runbook"/>.</param>
    /// <param name="skipsHosts">Whether a person watches, who wants one step for each command on hosts.</param>
    public static Runbook? AddPreviews(Runbook runbook, SessionPlan plain, PolicyData policy, bool skipsHosts = false)
    {
        var commands = plain.Steps.Where(step => !step.IsDryRun).ToList();
        var approved = ListManualGates(plain).SelectMany(gate => gate.StepNumbers)
            .Where(number => !skipsHosts || plain.Steps[number - 1].Hosts.IsDefaultOrEmpty);
        var previewed = approved.Where(number => CanPreview(plain.Steps[number - 1], policy)).ToHashSet();
        if (previewed.Count == 0)
            return null;
        return runbook with { Steps = [.. runbook.Steps.Zip(commands, AddPreview)] };

        RunbookStep AddPreview(RunbookStep step, PlannedStep planned) =>
            previewed.Contains(planned.Number) ? step with { Preview = new(step.Command, []) { IsAuto = true } } : step;
    }

    /// <summary>Removes the previews that are refused, need approval or follow a change. Returns null if that is none or all.</summary>
    /// <param name="plan">The plan of <paramref name="previewed"/>.</param>
    public static Runbook? RemoveCostlyPreviews(Runbook previewed, SessionPlan plan)
    {
        var commands = plan.Steps.Where(step => !step.IsDryRun).ToList();
        var firstApproved = commands.Find(step => step.Decision.Verdict != Verdict.Allow)?.Number;
        var free = plan.Steps.Where(step => step is { IsDryRun: true, Decision.Verdict: Verdict.Allow } && step.Number < firstApproved)
            .Select(step => step.StepId).ToHashSet(StringComparer.Ordinal);
        var steps = previewed.Steps.Zip(commands, (step, planned) => IsFree(planned) ? step : step with { Preview = null }).ToImmutableArray();
        var kept = steps.Count(step => step.Preview is not null);
        return kept == 0 || kept == previewed.Steps.Count(step => step.Preview is not null) ? null : previewed with { Steps = steps };

        bool IsFree(PlannedStep step) => step.Decision.Verdict != Verdict.Deny && free.Contains(step.Preview?.PreviewStepId);
    }

    /// <summary>Returns whether both plans ask the same people equally often.</summary>
    public static bool HasSameApprovals(SessionPlan plain, SessionPlan previewed) =>
        ListManualGates(plain).Select(gate => gate.Quorum).SequenceEqual(ListManualGates(previewed).Select(gate => gate.Quorum));

    private static IEnumerable<PlannedGate> ListManualGates(SessionPlan plan) => plan.Gates.Where(gate => !gate.Automatic);

    private static bool CanPreview(PlannedStep step, PolicyData policy) => step switch
    {
        { IsProvenReadOnly: true } or { Terminal: not null } => false,
        // The command of an edit is its diff.
        { Action: StepAction.Edit } => false,
        { Copy: { Upload: not null } copy } => step.Guard is not null || !HostPaths.IsProtected(new("copy", copy.Path)),
        // The list of a Docker command comes from its inspection, so its step keeps the number that it has in release 1.0.0.
        { Hosts.IsDefaultOrEmpty: false } => HostChangePlanner.HasStableDiff(step, policy) || HostProbePlanner.CanList(step, readsDocker: false),
        // The dry run of an edit to named objects fails only if the edit would. Other commands can wait for their effect, or enter a pod.
        { Cluster: not null, Command: { Shell: false, Argv: ["kubectl", ..] } } =>
            CommandAnalyzer.Analyze(step.Command, isOnHosts: false).Commands is [var command]
            && ChangeKindRegistry.GetForStep(step).FindEditedObjects(command).Any(),
        _ => false,
    };
}
