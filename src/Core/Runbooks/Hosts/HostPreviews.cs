using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Previews a change on hosts as the difference for each file, or as a list of what its command matches.</summary>
internal sealed class HostPreviews : IPreviewRules
{
    public PreviewTerms Terms { get; } = new(
        "auto (difference for each file)", "this step only reads the files, and the worker calculates the change");

    /// <summary>Returns whether the preview lists what the command matches. Such a list can change by itself, so it is approved again.</summary>
    public static bool ListsMatches(PlannedStep step) => step.HostChange?.Probe is not null;

    /// <summary>Returns whether a new preview of the step outdates that of a later one, so that a moved tag asks only once.</summary>
    public static bool AreShared(PlannedStep step, PlannedStep later) =>
        ListsContainers(step) && ListsContainers(later) && step.HostNames.Intersect(later.HostNames, StringComparer.Ordinal).Any();

    public string? FindProblem(RunbookStep step)
    {
        if (HostChangeSteps.IsPlaybook(step))
            return "`preview: auto` cannot predict a playbook. Write a preview command with --check and --diff.";
        if (step.Wave is { } wave && !step.Hosts.SequenceEqual(wave.Hosts))
            return "In a rolling update, only steps that run on the hosts being updated can have a preview.";
        return AutomaticPreview.FindOutputProblem(step);
    }

    public bool CanRunEarly(RunbookStep preview, PreviewScope scope)
    {
        // An optional preview must not cost an approval, so it always moves, and may become an estimate.
        if (scope.Runbook.Intent.HasOptionalPreviews)
            return true;
        return HostPreviewOrder.CanListEarly(preview, scope) ?? scope.HoldsForAllChanges(HostPreviewOrder.LeavesHostsPredictable);
    }

    public RunbookStep Restrict(RunbookStep step) => step with { Become = null, Credentials = [], Targets = [] };

    public PlannedStep Restrict(PlannedStep step) =>
        step with { Become = null, Credentials = [.. step.Credentials.Where(credential => credential.Env is null)] };

    public bool HasNumberedStep(PlannedStep step, ImmutableArray<DeclaredTool> tools)
    {
        // The command of an edit is its diff.
        if (step.Action is StepAction.Edit)
            return false;
        if (step.Copy is { Upload: not null } copy)
            return step.Guard is not null || !HostPaths.IsProtected(new("copy", copy.Path));

        // Step numbers are part of the interface, and the lists of Docker and git have none.
        return HostPreviewRules.HasStableDiff(step, tools)
            || (HostPreviewRules.CanProbe(step) && HostCommandAnalyzer.ReadMatches(step.Command, ProgramSet.Basic).NeedsList);
    }

    /// <summary>A typed command fails instead, and its author submits it again.</summary>
    public bool PausesAtMismatch(PlannedStep step) => step.HostChange is not { IsDiffOptional: true };

    private static bool ListsContainers(PlannedStep step) => step is { InspectsItself: true, HostChange.Probe.ListsContainers: true };
}
