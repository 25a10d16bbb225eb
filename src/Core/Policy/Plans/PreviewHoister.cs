using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Moves automatic previews ahead of a run's first change, so that one approval can show all of them. A preview stays in place if an
/// earlier step could change its result, because its step would then refuse to run. Ad hoc commands on hosts must not ask twice,
/// so their previews always move, and may become estimates.
/// </summary>
internal sealed class PreviewHoister(IReadOnlyDictionary<string, string> inputs)
{
    public Runbook HoistPreviews(Runbook runbook)
    {
        if (runbook.Steps.All(step => step.Preview is null))
            return runbook;
        var (start, rest) = (new List<RunbookStep>(), new List<RunbookStep>());
        var changed = new HashSet<string>(StringComparer.Ordinal);
        var canHoist = true;
        var areHostsPredictable = true;
        foreach (var step in runbook.Steps)
        {
            if (step.IsDryRun)
            {
                var isIndependent = step.Undo is not null || (step.When is null && (HostChangeKind.IsOnHosts(step)
                    ? runbook.RunbookId == AdHocCommand.RunbookId || (CanHoistList(runbook, step, rest) ?? areHostsPredictable)
                    : canHoist && FindChangedObjects(step) is { } names && (changed.Count == 0 || (names.Count > 0 && !changed.Overlaps(names)))));
                (rest.Count == 0 || isIndependent ? start : rest).Add(step);
            }
            else if (rest.Count == 0 && Analyze(step) is { } facts && facts.Commands.All(IsRead))
            {
                start.Add(step);
            }
            else
            {
                rest.Add(step);
                areHostsPredictable = areHostsPredictable && LeavesHostsPredictable(step);
                var objects = canHoist && step is { Ask: null, Wave: null } ? FindChangedObjects(step) : null;
                canHoist = objects is not null;
                changed.UnionWith(objects ?? []);
            }
        }

        return runbook with { Steps = [.. start, .. rest] };
    }

    /// <summary>Returns null unless the preview is a list of matches.</summary>
    private bool? CanHoistList(Runbook runbook, RunbookStep preview, List<RunbookStep> earlier)
    {
        if (Analyze(preview) is null)
            return null;
        var command = SubstituteInputs(preview);
        var probed = HostCommandAnalyzer.ReadMatches(command);
        if (!probed.NeedsList || !HostProbePlanner.PrefersList(HostCommandAnalyzer.Analyze(command, preview.Cwd, null, []), runbook))
            return null;
        return earlier.Where(step => !step.IsDryRun).All(LeavesListUnchanged);

        bool LeavesListUnchanged(RunbookStep step)
        {
            if (Analyze(step) is null || !HostChangeKind.IsOnHosts(step))
                return LeavesHostsPredictable(step);
            return !HostCommandAnalyzer.ReadMatches(SubstituteInputs(step)).Impacts
                .Any(impact => probed.Calls.Any(call => call.Compose is not null || call.IsDisturbedBy(impact)));
        }
    }

    private StepCommand SubstituteInputs(RunbookStep step) =>
        StepConnectorRegistry.FindByName(step.Connector)!.SubstituteInputs(step.Command, inputs);

    /// <summary>Returns the names of the existing objects that a step edits, or null if it could affect any object.</summary>
    private List<string>? FindChangedObjects(RunbookStep step)
    {
        if (Analyze(step) is not { } facts)
            return null;
        var names = new List<string>();
        foreach (var command in facts.Commands.Where(c => !IsRead(c)))
        {
            if (ChangeKindRegistry.All.SelectMany(kind => kind.FindEditedObjects(command)).ToList() is not [_, ..] edited)
                return null;
            names.AddRange(edited);
        }

        return names;
    }

    /// <summary>Returns whether the step changes no files on hosts, or only in ways that a later preview can calculate.</summary>
    private bool LeavesHostsPredictable(RunbookStep step)
    {
        if (Analyze(step) is not { } facts)
            return false;
        if (!HostChangeKind.IsOnHosts(step))
            return ChangeKindRegistry.FindForStep(step) is { CanAffectHosts: false } || facts.Commands.All(IsRead);
        var command = SubstituteInputs(step);
        return HostCommandAnalyzer.Analyze(command, step.Cwd, step.Become, []) is { PreviewProblem: null } effects
            && (effects.Operations.All(operation => operation.Kind == HostOperationKind.Service)
                || (HostChangeKind.IsUsedBy(step) && step is { When: null, Terminal: null }));
    }

    private static bool IsRead(AnalyzedCommand command) => command.AppearsReadOnly || command.Origin == CommandOrigin.StepShell;

    private CommandAnalysisResult? Analyze(RunbookStep step) =>
        step is { Ask: null, ForEach: [] } && !StepOutputSubstitution.GetReferencedOutputs(step.Command).Any()
        && StepConnectorRegistry.FindByName(step.Connector) is { } connector && connector.ValidateInputValues(step.Command, inputs) is null
        && CommandAnalyzer.Analyze(connector.ToPolicyCommand(connector.SubstituteInputs(step.Command, inputs)), isOnHosts: false)
            is { Opaque.Count: 0 } facts
            ? facts
            : null;
}
