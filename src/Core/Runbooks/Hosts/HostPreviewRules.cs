using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Decides what a diff or a list of matches can show of a command on hosts. Inspections and previews share these rules.</summary>
internal static class HostPreviewRules
{
    /// <summary>What policy and approvers see as the command of a list, or of an inspection that reads no files.</summary>
    public static readonly StepCommand ListCommand = new() { Argv = ["ls"] };

    public static HostCommandEffects Analyze(PlannedStep step, ImmutableArray<DeclaredTool> tools) =>
        HostCommandAnalyzer.Analyze(step, StepShellState.GetCommandWithState(step, isRollback: false), tools);

    /// <param name="programs">Default: the programs of the step's saved items.</param>
    public static HostCommandEffects AnalyzeForUndo(PlannedStep step, ImmutableArray<DeclaredTool> tools, ProgramSet? programs = null)
    {
        var command = StepShellState.GetCommandWithState(step, isRollback: false);
        return HostCommandAnalyzer.AnalyzeForUndo(step, command, tools, programs ?? step.HostChange.GetPrograms());
    }

    /// <summary>Returns whether a step changes files in a way that can be previewed, and that will look the same after the approval.</summary>
    public static bool HasStableDiff(PlannedStep step, ImmutableArray<DeclaredTool> tools) => HasStableDiff(Analyze(step, tools));

    public static bool HasStableDiff(HostCommandEffects effects) =>
        effects.PreviewProblem is null && InstalledSourceFinder.ChangesOnlyStableFiles(effects.Operations);

    public static bool CanProbe(PlannedStep step) =>
        step.Copy is null
        && (!StepShellState.ReceivesState(step) || StepShellState.ReceivesOnlyDirectory(step))
        && StepConnectorRegistry.GetForStep(step).SupportsScripts;

    /// <summary>A diff is calculated from the command's own text, so a received directory must not matter.</summary>
    public static bool CanDiff(PlannedStep step) => !StepShellState.ReceivesState(step)
        || (StepShellState.ReceivesOnlyDirectory(step) && HostCommandAnalyzer.Analyze(step, step.Command).Problem is null);

    public static bool CanList(PlannedStep step) => CanProbe(step) && HostCommandAnalyzer.ReadMatches(step.Command).NeedsList;

    /// <summary>Returns what the command's own text says about its files, services and user.</summary>
    public static PlannedHostChange CreateChange(PlannedStep step, HostCommandEffects effects, TimeSpan lifetime)
    {
        // Nothing is saved for such a step, so its list of processes must not need the user who would save.
        if (effects.OnlyRunsReloads && !step.SavesChanges)
            effects = effects with { Operations = effects.Operations.RemoveAll(each => each.IsReloadCommand), Problem = "it reloads a server" };
        var saved = effects.Operations.SelectMany(HostChangeItems.ListSaved);
        var read = effects.Operations.SelectMany(HostChangeItems.ListRead).Distinct();
        var accounts = ListAccounts(effects).DefaultIfEmpty(step.Become).ToList();
        return new()
        {
            Items = [.. saved, .. read],
            Account = accounts.Contains("root") ? "root" : accounts[0],
            IsExpandedOnHost = effects.IsExpandedOnHost,
            IsPartial = effects.Problem is not null,
            Level = effects.Programs.ToStored(),
            LifetimeSeconds = (int)lifetime.TotalSeconds,
        };
    }

    /// <summary>Returns the command that policy and approvers see for a diff, which reads the same files as the login user.</summary>
    public static StepCommand CreateReadCommand(IEnumerable<HostChangeItem> items) =>
        new() { Argv = ["cat", .. items.Where(item => item.IsChangedPath || item.Action == "read").SelectMany(ListReadPaths).Distinct()] };

    public static PlannedProbe CreateProbe(PlannedStep step, bool protectsRootLogins)
    {
        // A guard must run the command unchanged, and the paths of sent files differ each time. Their lists are compared instead.
        var canLimitFiles = step is { Guard: null, Files.IsDefaultOrEmpty: true };
        var command = HostCommandAnalyzer.ReadMatches(step.Command, canLimitFiles ? ProgramSet.All : ProgramSet.GitResets);
        return new()
        {
            Command = step.Command,
            Become = step.Become,
            IsPrivileged = step.Become is not null || command.SwitchesUser || protectsRootLogins,
            ListsContainers = command.Calls.Any(call => call.UsesDocker),
            Level = command.Calls.Select(call => call.Programs).DefaultIfEmpty().Max().ToStored(),
        };
    }

    /// <summary>Marks the calls whose lists the earlier changes can affect.</summary>
    public static PlannedProbe AddEstimates(PlannedProbe probe, PlannedStep owner, IEnumerable<PlannedStep> earlier)
    {
        var impacts = earlier.DistinctBy(step => (step.Command, step.WorkingDirectory)).SelectMany(HostImpact.ListForStep).ToList();
        var estimated = HostCommandAnalyzer.ReadMatches(probe).Calls.Index().Where(call => IsEstimate(call.Item.InStep(owner), owner, impacts));
        return probe with { EstimatedCalls = [.. estimated.Select(call => call.Index)] };
    }

    /// <summary>Returns whether a later diff can take the step's changes into account. A step that may not run leaves them unknown.</summary>
    public static bool IsCalculable(PlannedStep step) =>
        step is { HostChange: not null, Template: null, Loop: null, OnFailure: not OnFailure.Continue }
        && HostCommandAnalyzer.Analyze(step, step.Command).PreviewProblem is null;

    /// <summary>Returns whether an earlier step may change the same files in a way that cannot be calculated.</summary>
    public static bool IsDisturbed(ImmutableArray<HostChangeItem> items, IEnumerable<PlannedStep> earlier) => earlier
        .Where(step => !IsCalculable(step))
        .SelectMany(HostImpact.ListForStep)
        .Where(impact => impact.Kind is not (HostImpacts.Service or HostImpacts.Signal))
        .Any(impact => items.Any(item => MayAffect(impact, item)));

    public static IEnumerable<PlannedStep> SelectChangesOnSameHosts(PlannedStep owner, IEnumerable<PlannedStep> steps)
    {
        var hosts = owner.HostNames.ToHashSet(StringComparer.Ordinal);
        return steps.Where(step => !step.IsProvenReadOnly && step.HostNames.Any(hosts.Contains));
    }

    public static IEnumerable<string?> ListAccounts(HostCommandEffects effects) =>
        effects.Operations.Where(operation => operation.Kind != HostOperationKind.EnterDirectory).Select(operation => operation.Account).Distinct();

    public static IEnumerable<string> ListAccounts(PlannedProbe probe) =>
        HostCommandAnalyzer.ReadMatches(probe).Calls.Select(call => call.Site.Account).Append(probe.Become).OfType<string>();

    private static bool MayAffect(HostImpact impact, HostChangeItem item)
    {
        if (!impact.Overlaps(HostPaths.RemoveParents(item.Target)))
            return false;
        var isFile = item.Action is not ("cd" or "user" or "group" or HostChangeItem.Service);
        return impact.Paths.IsDefault || (isFile && !ChangedPaths.AreApart(impact.Paths, [item.Target]));
    }

    private static IEnumerable<string> ListReadPaths(HostChangeItem item) =>
        item.Name.Length == 0 ? [item.Target] : [item.Target, $"{item.Target}/{item.Name}"];

    // A guard must run the command unchanged. A long list in the environment would keep the host from removing the step's input files.
    private static bool IsEstimate(ProbeCall call, PlannedStep owner, List<HostImpact> impacts) =>
        (!call.IsAlsoCompared && impacts.Exists(call.IsChangedBy))
        || (owner.Guard is not null && call.Enforcement == MatchEnforcement.Limited)
        || (!owner.Files.IsDefaultOrEmpty && call.Impacts.Any(impact => impact.Kind == HostImpacts.Deletion));
}
