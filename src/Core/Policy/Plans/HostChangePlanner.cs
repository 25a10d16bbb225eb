using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Adds what hosts must save for <c>preview: auto</c> and <c>rollback: auto</c> to a plan, and finds what they cannot cover.</summary>
internal sealed class HostChangePlanner(CompileRequest request, IReadOnlyDictionary<string, string> inputs)
{
    private const string PreviewRule = "preview.auto-unsupported";
    private readonly Dictionary<int, RuleHit> _denials = [];
    private bool _hasAutomaticRollback;

    /// <summary>Returns whether an automatic rollback would cover every effect of a step that has no rollback.</summary>
    public static bool CanInferRollback(PlannedStep step, CompileRequest request) =>
        step is { Rollback: null, Irreversible: false, Omitted: null, IsDryRun: false, Hosts.IsDefaultOrEmpty: false }
        && step.Terminal is not { Line.ReceivesState: true } && !PrivateValues.AreUsedBy(step)
        && AnalyzeForUndo(step, request) is { Problem: null } effects
        && effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory)
        && effects.Operations.SelectMany(HostChangeItems.ListSaved).All(item => LockoutGuardPlanner.IsKnownToCluster(item, request))
        && FindRestoreProblem(step, effects, [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)]) is null;

    /// <summary>Returns why a step on hosts cannot use <c>rollback: auto</c> without <c>files</c>, as a clause, or null.</summary>
    public static string? ExplainMissingRollback(PlannedStep step, CompileRequest request)
    {
        var effects = AnalyzeForUndo(step, request);
        return effects.Problem ?? FindRestoreProblem(step, effects, [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)]);
    }

    /// <summary>Returns the reason if only a stop in the middle of the command prevents an automatic rollback, or else null.</summary>
    public string? FindOnlyLateStop(PlannedStep planned, RunbookStep step)
    {
        var effects = HostPreviewRules.Analyze(planned, request.Policy.Tools);
        var items = HostChangeKind.IsUsedBy(step)
            ? CreateChange(planned, step, AnalyzeForChange(planned, step)).Items
            : [.. effects.Operations.SelectMany(HostChangeItems.ListSaved)];
        if ((effects.Problem is not null && step.Files.IsEmpty) || items.Any(HostPaths.IsProtected))
            return null;
        return FindRestoreProblem(planned, effects, items, allowsLateStop: true) is null ? FindLateStop(effects) : null;
    }

    /// <summary>
    /// Gives each preview step the files of its own step. A preview that runs ahead of other changes to its hosts gets their files too, so
    /// that the worker can calculate the state that they leave.
    /// </summary>
    public static void CompletePreviews(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var changes = steps.Select(entry => entry.Planned).Where(step => step.HostChange is not null).ToList();
        var changesByHost = changes.SelectMany(step => step.Hosts.Select(host => (host.Name, step))).ToLookup(pair => pair.Name, pair => pair.step);
        foreach (var owners in changes.Where(step => step.Preview is { IsAuto: true }).GroupBy(step => step.Preview!.PreviewStepId))
        {
            var index = steps.FindIndex(entry => entry.Planned.StepId == owners.Key);
            if (owners.First().HostChange!.Probe is not null)
            {
                HostProbePlanner.CompletePreview(steps, index, [.. owners]);
                continue;
            }

            var sources = owners.SelectMany(owner => owner.Hosts.SelectMany(host => changesByHost[host.Name])
                .Where(step => step.Number > index && step.Number <= owner.Number)).DistinctBy(step => step.Number).ToList();
            if (owners.First().HostChange!.IsDiffOptional)
                sources.RemoveAll(step => step.Number < owners.First().Number && !HostPreviewRules.IsCalculable(step));
            var change = owners.First().HostChange! with { Items = [.. sources.SelectMany(step => step.HostChange!.Items).Distinct()] };
            ImmutableArray<InputFile> files = [.. sources.SelectMany(step => step.Files.IsDefault ? [] : step.Files).Distinct()];
            var preview = steps[index].Planned;
            preview = preview with { HostChange = change, Command = CreateReadCommand(preview, change), Files = files.IsEmpty ? default : files };
            steps[index] = (preview, steps[index].Step);
            MarkIfDisturbed(steps, index, owners.First());
        }
    }

    /// <summary>
    /// Makes the diff of an ad hoc command an estimate if an earlier command may change the same files in a way that cannot be calculated.
    /// Approvers see such a diff, but every line of it is ignored when it is repeated.
    /// </summary>
    private static void MarkIfDisturbed(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, PlannedStep owner)
    {
        var preview = steps[index].Planned;
        var earlier = HostProbePlanner.ListEarlierChanges(steps, index, owner);
        if (!owner.HostChange!.IsDiffOptional || !HostPreviewRules.IsDisturbed(preview.HostChange!.Items, earlier))
            return;
        ImmutableArray<string> everyLine = ["^"];
        steps[index] = (preview with { Outputs = [preview.Outputs[0] with { Ignore = everyLine }] }, steps[index].Step);
        steps[owner.Number - 1] = (owner with { Preview = owner.Preview! with { Ignore = everyLine } }, steps[owner.Number - 1].Step);
    }

    public PlannedStep AddHostChange(PlannedStep planned, RunbookStep step)
    {
        planned = LockoutGuardPlanner.CheckUndoGuard(planned, request);
        if (!HostChangeKind.IsUsedBy(step) || planned.Hosts.IsDefaultOrEmpty)
            return _hasAutomaticRollback && IsRepeatableCheck(planned, step) ? planned with { IsRepeatableCheck = true } : planned;
        if (planned.Undo is not null)
            return planned with { HostChange = new() { Account = planned.Become } };

        var effects = AnalyzeForChange(planned, step);
        var change = CreateChange(planned, step, effects) with
        {
            IsDiffOptional = step.Preview is not null && request.IsAdHoc,
            Probe = planned.Preview is { IsAuto: true } ? HostProbePlanner.CreateProbe(planned, effects, request) : null,
        };
        change = change with { IsUndoOptional = OptionalUndoRule.Applies(step, change, request, isInspected: step.Preview is not null) };
        if (FindDenial(planned, effects, change, hasList: !step.Files.IsEmpty) is { } denial)
            _denials[planned.Number] = denial;
        _hasAutomaticRollback |= planned.Rollback is { Automatic: true };
        planned = planned with
        {
            HostChange = change,
            Rollback = planned.Rollback is { Automatic: true } rollback ? rollback with { Become = change.Account } : planned.Rollback,
            Preview = planned.Preview is { IsAuto: true } preview ? preview with { Command = CreateReadCommand(planned, change) } : planned.Preview,
        };
        return LockoutGuardPlanner.AddGuard(planned, effects, request);
    }

    /// <summary>Denies a step whose <c>auto</c> cannot work, unless policy already denies it.</summary>
    public PolicyDecision ApplyToDecision(PolicyDecision decision, int stepNumber) =>
        decision.Verdict != Verdict.Deny && _denials.TryGetValue(stepNumber, out var hit)
            ? decision with { Verdict = Verdict.Deny, Rules = [hit], Reason = hit.Reason, TwoKey = false }
            : decision;

    public static HostCommandEffects AnalyzeForUndo(PlannedStep step, CompileRequest request)
    {
        var effects = HostPreviewRules.AnalyzeForUndo(step, request.Policy.Tools);
        var isTooNew = !request.AllowsTreeUndo || (!request.HasTenthFormat && effects.Operations.Any(operation => operation.IsContainer));
        return isTooNew ? HostPreviewRules.Analyze(step, request.Policy.Tools) : effects;
    }

    private HostCommandEffects AnalyzeForChange(PlannedStep planned, RunbookStep step)
    {
        var readsTrees = planned.Rollback is { Automatic: true } && step.Files.IsEmpty;
        return readsTrees ? AnalyzeForUndo(planned, request) : HostPreviewRules.Analyze(planned, request.Policy.Tools);
    }

    private PlannedHostChange CreateChange(PlannedStep planned, RunbookStep step, HostCommandEffects effects)
    {
        var change = HostPreviewRules.CreateChange(planned, effects, request.SavedCopyLifetime);
        if (step.Files.IsEmpty)
            return change;
        var listed = InputSubstitution.SubstituteInputs(step.Files, inputs)
            .Select(path => new HostChangeItem(HostChangeItem.Listed, HostPaths.Normalize(path) ?? path));
        return change with { Items = [.. listed, .. change.Items], Account = UsesSudoForRoot(planned) ? "root" : change.Account };
    }

    private static StepCommand CreateReadCommand(PlannedStep step, PlannedHostChange change) =>
        step.Undo is null ? HostPreviewRules.CreateReadCommand(change.Items) : step.Command;

    private bool UsesSudoForRoot(PlannedStep step) => PolicyQuestion.ForStep(step, request.Profile).FindSudoAccounts().Contains("root");

    private RuleHit? FindDenial(PlannedStep step, HostCommandEffects effects, PlannedHostChange change, bool hasList)
    {
        var allowsLateStop = request.PredatesV1 && step.Rollback is not { Automatic: true };
        var restoreProblem = FindRestoreProblem(step, effects, change.Items, allowsLateStop);
        if (step.Rollback is { Automatic: true } && (restoreProblem ?? (hasList ? null : effects.Problem)) is { } problem)
        {
            var advice = restoreProblem is null ? "List the files that it changes under 'files', write" : "Write";
            return new(
                AutomaticRollbackRule.IrreversibleRule,
                $"'rollback: auto' cannot undo this step, because {problem}. {advice} a rollback command, or mark the step as irreversible.");
        }

        return step.Preview is { IsAuto: true } && change.Probe is null && (restoreProblem ?? effects.PreviewProblem) is { } previewProblem
            ? new(PreviewRule, $"'preview: auto' cannot cover this step, because {previewProblem}. Write a preview command, or remove the preview.")
            : null;
    }

    private static string? FindRestoreProblem(
        PlannedStep step, HostCommandEffects effects, ImmutableArray<HostChangeItem> items, bool allowsLateStop = false)
    {
        if (items.Count(item => item.IsChangedPath || item.Action == HostChangeItem.Service) > HostPaths.MaxItems
            || items.Length > HostPaths.MaxItems * 3)
            return $"it uses more than {HostPaths.MaxItems} files and services";
        if (LockoutGuardPlanner.FindProtectedItem(step, effects, items) is { } vital)
            return $"{vital.Target} {HostPaths.ProtectedReason}";
        if (items.FirstOrDefault(IsInvalidListedPath) is { } invalid)
            return $"{invalid.Target} under 'files' is not a plain absolute path";
        var used = items.Where(item => item.IsChangedPath || item.Action == HostChangeItem.Service).Select(HostChangeItems.FormatItem).ToList();
        if (step.Template?.Needs.FirstOrDefault(name => used.Exists(text => text.Contains(name, StringComparison.Ordinal))) is { } output)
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
        _ when HostPaths.IsBelow(operation.Target, "/etc") || HostPaths.IsBelow(operation.Target, "/usr") => false,
        // A name such as data.bak is a backup, which the service does not write.
        HostOperationKind.Copy or HostOperationKind.Move => !operation.Target.StartsWith(operation.Source, StringComparison.Ordinal),
        HostOperationKind.Write => !operation.Has("a"),
        HostOperationKind.Edit or HostOperationKind.Remove => true,
        _ => false,
    };

    private static bool IsInvalidListedPath(HostChangeItem item) =>
        item.Action == HostChangeItem.Listed && (HostPaths.Normalize(item.Target) is null || item.Target.AsSpan().ContainsAny("*?"));

    /// <summary>A check is repeated within another step's rollback, so it must need nothing but the logins to its hosts.</summary>
    private bool IsRepeatableCheck(PlannedStep planned, RunbookStep step) =>
        step is { IsPreview: false, Ask: null, Rollback: null, Cluster: null, Database: null, Credentials: [], Writable: [] }
        && planned is { Template: null, Terminal: null or { Sources: [], Line: null or { ReceivesState: false } }, Files.IsDefaultOrEmpty: true }
        && !StepConnectorRegistry.GetForStep(planned).HandlesMultipleHosts
        && ReadOnlyStepAnalyzer.IsRollbackUnnecessary(planned, request.Profile, request.Policy);
}
