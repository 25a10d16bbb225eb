using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Adds what hosts must save for <c>preview: auto</c> and <c>rollback: auto</c> to a plan, and finds what they cannot cover.</summary>
internal sealed class HostChangePlanner(PlanningContext context)
{
    private const string PreviewRule = "preview.auto-unsupported";
    private readonly PlanningRequest _request = context.Request;

    /// <summary>Returns whether an automatic rollback would cover every effect of a step that has no rollback.</summary>
    public static bool CanInferRollback(PlannedStep step, PlanningRequest request) =>
        !step.Irreversible && FindCoveredEffects(step, request) is { } effects
        && (!NeedsExplicitRollback(effects) || (request.CanRunUnsaved && !NeedsGuard(step, effects)))
        // Standing approvals cover plans in which such a step has no rollback.
        && !(request.OmitsDefaultProtection && effects.Operations.Any(operation => operation.UsesParent));

    public static bool CanSaveWithoutGuard(PlannedStep step, PlanningRequest request) =>
        FindCoveredEffects(step, request) is { } effects && !NeedsGuard(step, effects);

    /// <summary>Unless its author asks for a rollback, the undo of a download or a checkout is only offered.</summary>
    public static bool NeedsExplicitRollback(HostCommandEffects effects) =>
        effects is { Programs: >= ProgramSet.Deployments, IsExpandedOnHost: true };

    /// <summary>Returns why a step on hosts cannot use <c>rollback: auto</c> without <c>files</c>, as a clause, or null.</summary>
    public static string? ExplainMissingRollback(PlannedStep step, PlanningRequest request)
    {
        var effects = AnalyzeForUndo(step, request);
        return effects.Problem ?? FindRestoreProblem(step, effects, [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)]);
    }

    /// <summary>Returns the reason if only a stop in the middle of the command prevents an automatic rollback, or else null.</summary>
    public string? FindOnlyLateStop(PlannedStep planned, RunbookStep step)
    {
        var effects = HostPreviewRules.Analyze(planned, _request.Tools);
        var items = HostChangeSteps.IsAutomatic(step)
            ? CreateChange(planned, step, AnalyzeForChange(planned, step)).Items
            : [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)];
        if ((effects.Problem is not null && step.Files.IsEmpty) || items.Any(HostPaths.IsProtected))
            return null;
        return FindRestoreProblem(planned, effects, items, allowsLateStop: true) is null ? FindLateStop(effects) : null;
    }

    public PlannedStep AddHostChange(PlannedStep planned, RunbookStep step)
    {
        planned = LockoutGuardPlanner.CheckUndoGuard(planned);
        if (planned.Hosts.IsDefaultOrEmpty)
            return planned;
        return HostUndoOffer.TryAdd(planned, step, _request, offered => PlanChange(offered, step))
            ?? (HostChangeSteps.IsAutomatic(step) ? PlanChange(planned, step) : planned);
    }

    private PlannedStep PlanChange(PlannedStep planned, RunbookStep step)
    {
        if (planned.Undo is not null)
            return planned with { HostChange = new() { Account = planned.Become } };

        var effects = AnalyzeForChange(planned, step);
        if (planned is { Template.Command: not null, Guard: null, OfferedUndo: null } && step is { Files: [], Preview: null })
            (planned, effects) = DeferToOutputs(planned, step, effects);
        var change = CreateChange(planned, step, effects) with
        {
            IsDiffOptional = step.Preview is not null && _request.Intent.HasOptionalPreviews,
            Probe = planned.Preview is { IsAuto: true } ? HostProbePlanner.CreateProbe(planned, effects, _request) : null,
        };
        change = change with { IsUndoOptional = OptionalUndoRule.Applies(step, change, _request, isInspected: step.Preview is not null) };
        if (FindDenial(planned, effects, change, hasList: !step.Files.IsEmpty) is { } denial)
            context.Denials[planned.Number] = denial;
        if (planned.Rollback is { Automatic: true } rollback)
        {
            var isOnlyOffered = step.Rollback!.IsDefault && change.IsUndoOptional && NeedsExplicitRollback(effects);
            planned = planned with { Rollback = rollback with { Become = change.Account, IsOnlyOffered = isOnlyOffered } };
        }

        planned = planned with
        {
            HostChange = change,
            Preview = planned.Preview is { IsAuto: true } preview ? preview with { Command = CreateReadCommand(planned, change) } : planned.Preview,
        };
        return LockoutGuardPlanner.AddGuard(planned, effects, _request);
    }

    public static HostCommandEffects AnalyzeForUndo(PlannedStep step, PlanningRequest request) =>
        HostPreviewRules.AnalyzeForUndo(step, request.Tools, ProgramSet.All);

    /// <summary>A lockout guard would reverse the change without a request.</summary>
    private static bool NeedsGuard(PlannedStep step, HostCommandEffects effects) =>
        step.Guard is not null || LoginHome.MayChange(effects.Operations, step.Hosts)
        || effects.Operations.SelectMany(HostChangeItems.ListSaved).Any(item => HostPaths.IsProtected(item) || AccessFiles.NeedsGuard(item));

    /// <summary>Returns the effects of a step without a rollback, or null unless hosts can save all of them.</summary>
    private static HostCommandEffects? FindCoveredEffects(PlannedStep step, PlanningRequest request)
    {
        if (step is not { Rollback: null, Omitted: null, Hosts.IsDefaultOrEmpty: false, Terminal: not { Line.ReceivesState: true } })
            return null;
        if (PrivateValues.AreUsedBy(step) || AnalyzeForUndo(step, request) is not { Problem: null, OnlyRunsReloads: false } effects)
            return null;
        if (effects.Operations.Any(HasComputedPath))
            return null;
        var isCovered = effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory)
            && FindRestoreProblem(step, effects, [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)]) is null;
        return isCovered ? effects : null;
    }

    /// <summary>The plan names what hosts save, so it cannot cover a path that an earlier step computes.</summary>
    private static bool HasComputedPath(HostOperation operation) => operation.Kind != HostOperationKind.EnterDirectory
        && (operation.Target + operation.Source).Contains(TerminalPlanner.PlaceholderPrefix, StringComparison.Ordinal);

    /// <summary>Leaves the items to <see cref="HostChangeFiller"/> if they depend on the outputs of earlier steps.</summary>
    private (PlannedStep Step, HostCommandEffects Effects) DeferToOutputs(PlannedStep planned, RunbookStep step, HostCommandEffects effects)
    {
        var assumed = effects.Problem is null ? effects : AnalyzeForChange(HostChangeFiller.AssumeAbsolutePaths(planned), step);
        var items = CreateChange(planned, step, assumed).Items;
        if (assumed.Problem is not null || items.Any(HostPaths.IsProtected) || FindUsedOutput(planned, items) is null)
            return (planned, effects);
        return (planned with { Template = planned.Template! with { FillsHostChange = true } }, assumed);
    }

    private static string? FindUsedOutput(PlannedStep step, ImmutableArray<HostChangeItem> items)
    {
        var used = items.Where(item => item.IsChangedPath || item.Action == HostChangeItem.Service).Select(HostChangeItems.FormatItem).ToList();
        return step.Template?.Needs.FirstOrDefault(name => used.Exists(text => text.Contains(name, StringComparison.Ordinal)));
    }

    private HostCommandEffects AnalyzeForChange(PlannedStep planned, RunbookStep step)
    {
        var readsTrees = planned.SavesChanges && step.Files.IsEmpty;
        return readsTrees ? AnalyzeForUndo(planned, _request) : HostPreviewRules.Analyze(planned, _request.Tools);
    }

    private PlannedHostChange CreateChange(PlannedStep planned, RunbookStep step, HostCommandEffects effects)
    {
        var change = HostPreviewRules.CreateChange(planned, effects, _request.SavedCopyLifetime);
        if (step.Files.IsEmpty)
            return change;
        var listed = InputSubstitution.SubstituteInputs(step.Files, context.Inputs)
            .Select(path => new HostChangeItem(HostChangeItem.Listed, HostPaths.Normalize(path) ?? path));
        return change with { Items = [.. listed, .. change.Items], Account = UsesSudoForRoot(planned) ? "root" : change.Account };
    }

    public static StepCommand CreateReadCommand(PlannedStep step, PlannedHostChange change) =>
        step.Undo is null ? HostPreviewRules.CreateReadCommand(change.Items) : step.Command;

    private static bool UsesSudoForRoot(PlannedStep step)
    {
        var command = StepConnectorRegistry.GetForStep(step).ToPolicyCommand(step, StepShellState.GetCommandWithState(step, isRollback: false));
        return CommandAnalyzer.Analyze(command, isOnHosts: true).Commands.Any(call => call.BecomeUser == "root");
    }

    private RuleHit? FindDenial(PlannedStep step, HostCommandEffects effects, PlannedHostChange change, bool hasList)
    {
        var allowsLateStop = _request.PredatesV1 && step.Rollback is not { Automatic: true };
        var restoreProblem = FindRestoreProblem(step, effects, change.Items, allowsLateStop);
        if (step.Rollback is { Automatic: true } && (restoreProblem ?? (hasList ? null : effects.Problem)) is { } problem)
        {
            var advice = restoreProblem is null ? "List the files that it changes under 'files', write" : "Write";
            return new(
                AutomaticRollback.IrreversibleRuleId,
                $"'rollback: auto' cannot undo this step, because {problem}. {advice} a rollback command, or mark the step as irreversible.");
        }

        return step.Preview is { IsAuto: true } && change.Probe is null && (restoreProblem ?? effects.PreviewProblem) is { } previewProblem
            ? new(PreviewRule, $"'preview: auto' cannot cover this step, because {previewProblem}. Write a preview command, or remove the preview.")
            : null;
    }

    public static string? FindRestoreProblem(
        PlannedStep step, HostCommandEffects effects, ImmutableArray<HostChangeItem> items, bool allowsLateStop = false)
    {
        if (items.Count(item => item.IsChangedPath || item.Action == HostChangeItem.Service) > HostPaths.MaxItems
            || items.Length > HostPaths.MaxItems * 3)
            return $"it uses more than {HostPaths.MaxItems} files and services";
        if (LockoutGuardPlanner.FindProtectedItem(step, effects, items) is { } vital)
            return $"{vital.Target} {HostPaths.ProtectedReason}";
        if (items.FirstOrDefault(IsInvalidListedPath) is { } invalid)
            return $"{invalid.Target} under 'files' is not a plain absolute path";
        if (step.Template is { FillsHostChange: false } && FindUsedOutput(step, items) is { } output)
            return $"a path or service depends on {output}, which is known only at run time";
        if (!allowsLateStop && FindLateStop(effects) is { } lateStop)
            return lateStop;
        var accounts = HostPreviewRules.ListAccounts(effects).ToList();
        if (!accounts.Contains("root"))
            return accounts.Count > 1 ? "it makes changes as several users" : null;
        return effects.Operations.FirstOrDefault(operation => operation is { Kind: HostOperationKind.ChangeOwner, User: not (null or "root" or "0") }
            && items.Any(item => item.IsChangedPath && !ExpandedChangeItems.IsTree(item) && HostPaths.IsBelow(item.Target, operation.Target)))
            is { } handover
            ? $"it gives {handover.Target} to {handover.User}, after which root cannot safely restore the files in it"
            : null;
    }

    /// <summary>A service may write its data while it stops. Hosts can save that only if the stop comes first in the command.</summary>
    private static string? FindLateStop(HostCommandEffects effects)
    {
        var rest = effects.Operations
            .SkipWhile(operation => operation is not { Kind: HostOperationKind.Service, Name: "stop", IsLeadingStop: false }).ToList();
        return rest.Find(MayDestroyData) is { } change
            ? $"{change.Target} cannot be saved after {rest[0].Target} has stopped (begin the command with the stop, or run that on its own)"
            : null;
    }

    private static bool MayDestroyData(HostOperation operation) => operation.Kind switch
    {
        _ when HostPaths.RemoveParents(operation.Target).Split('/') is ["", "etc" or "usr", _, ..] => false,
        // A name such as data.bak is a backup, which the service does not write.
        HostOperationKind.Copy or HostOperationKind.Move => !operation.Target.StartsWith(operation.Source, StringComparison.Ordinal),
        HostOperationKind.Write => !operation.Has("a"),
        HostOperationKind.Edit or HostOperationKind.Remove => true,
        _ => false,
    };

    private static bool IsInvalidListedPath(HostChangeItem item) =>
        item.Action == HostChangeItem.Listed && (HostPaths.Normalize(item.Target) is null || item.Target.AsSpan().ContainsAny("*?"));
}
