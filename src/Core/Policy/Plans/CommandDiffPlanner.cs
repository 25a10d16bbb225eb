using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.FileEdits;
using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Adds automatic previews to ad hoc commands. The plan without them is used unless they cost no approval and cause no refusal.</summary>
public static class CommandDiffPlanner
{
    /// <summary>Returns the commands with previews, or null if no approver would see one.</summary>
    /// <param name="plain">The plan of <paramref name="runbook"/>.</param>
    public static Runbook? AddPreviews(Runbook runbook, SessionPlan plain, PolicyData policy)
    {
        var commands = plain.Steps.Where(step => !step.IsDryRun).ToList();
        var approved = ListManualGates(plain).SelectMany(gate => gate.StepNumbers);
        var previewed = approved.Where(number => CanPreview(plain.Steps[number - 1], policy)).ToHashSet();
        if (previewed.Count == 0)
            return null;
        return runbook with { Steps = [.. runbook.Steps.Zip(commands, AddPreview)] };

        RunbookStep AddPreview(RunbookStep step, PlannedStep planned) =>
            previewed.Contains(planned.Number) ? step with { Preview = new(step.Command, []) { IsAuto = true } } : step;
    }

    /// <summary>Returns whether both plans ask the same people equally often.</summary>
    public static bool HasSameApprovals(SessionPlan plain, SessionPlan previewed) =>
        ListManualGates(plain).Select(gate => gate.Quorum).SequenceEqual(ListManualGates(previewed).Select(gate => gate.Quorum));

    private static IEnumerable<PlannedGate> ListManualGates(SessionPlan plan) => plan.Gates.Where(gate => !gate.Automatic);

    private static bool CanPreview(PlannedStep step, PolicyData policy) => step switch
    {
        { IsProvenReadOnly: true } or { Terminal: not null } => false,
        // The command of an edit is its diff.
        _ when FileEditCommand.Parse(step.Command) is not null => false,
        { Copy: { Upload: not null } copy } => step.Guard is not null || !HostPaths.IsProtected(new("copy", copy.Path)),
        { Hosts.IsDefaultOrEmpty: false } => HostChangePlanner.HasStableDiff(step, policy),
        // The dry run of an edit to named objects fails only if the edit would. Other commands can wait for their effect, or enter a pod.
        { Cluster: not null, Command: { Shell: false, Argv: ["kubectl", ..] } } =>
            CommandAnalyzer.Analyze(step.Command, isOnHosts: false).Commands is [var command]
            && ChangeKindRegistry.GetForStep(step).FindEditedObjects(command).Any(),
        _ => false,
    };
}
