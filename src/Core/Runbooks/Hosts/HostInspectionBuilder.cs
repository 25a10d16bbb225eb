using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Plans the inspection of one change on hosts: its diff or list, its undo and its sudo rules (ADR 47).</summary>
internal sealed class HostInspectionBuilder(PlannedStep change, PreviewContext scope)
{
    private PlanningRequest Request => scope.Request;

    private IReadOnlyDictionary<string, InventoryHost> KnownHosts => Request.Inventory.Get<InventoryHost>();

    private List<PlannedStep> Earlier => field ??= [.. HostPreviewRules.SelectChangesOnSameHosts(change, scope.EarlierChanges)];

    private bool DeclinesPreview => Request.DeclinesDiff || change.DeclinesPreview;

    private bool ShowsScripts => Request.Intent.ChecksEveryChange && !DeclinesPreview;

    private List<(NamedScript Script, string? Account)> Scripts =>
        field ??= ShowsScripts ? NamedScriptFinder.Find(change, Earlier) : [];

    private List<MirrorCall> Mirrors =>
        field ??= DeclinesPreview ? [] : MirrorCallFinder.Find(change).FindAll(CanList);

    public PlannedStep? Build()
    {
        var canDiff = HostPreviewRules.CanDiff(change);
        var hasStableDiff = HasStableDiff() && (canDiff || !StepShellState.ReceivesOnlyDirectory(change));
        var writesText = hasStableDiff || DiffOperations.List(change).Any(DiffOperations.WritesText);
        var hasDiff = writesText && !DeclinesPreview && canDiff;
        var hasList = !hasStableDiff && !DeclinesPreview && HostPreviewRules.CanList(change);
        // A list of rsync's deletions binds nothing, so by itself it is an estimate.
        var hasMirrors = scope.IsEstimate && Mirrors.Count > 0;
        if (!hasDiff && !hasList && !HasOtherChecks() && Scripts.Count == 0 && !hasMirrors)
            return null;

        // Warnings alone need no place in the plan.
        var hasPromise = (hasStableDiff && hasDiff) || hasList || change.OfferedUndo is not null;
        if (!scope.IsEstimate && !Request.Intent.ChecksEveryChange && !hasPromise)
            return null;
        var hasPreviewStep = change.Preview is not null;
        if (!hasPreviewStep && !scope.CanRead(HostPreviewRules.ListCommand))
            return change with { Inspection = new() { Command = HostPreviewRules.ListCommand, IsForbidden = true } };

        var showsDiff = change is { Preview: not null, HostChange.Probe: null } || (hasDiff && CanReadOwnFiles());
        var canBind = hasPreviewStep || hasList || (hasStableDiff && showsDiff);
        var step = canBind ? AddHostChange(change) : change;
        step = step with { Hosts = [.. step.Hosts.Select(host => host with { BecomeMethod = KnownHosts[host.Name].BecomeMethod })] };
        var probe = hasList && !hasPreviewStep ? CreateProbe(step) : step.HostChange?.Probe;
        return AddInspection(step, probe, showsDiff, canBind);
    }

    private bool HasStableDiff() => change.Action switch
    {
        StepAction.Run => HostPreviewRules.HasStableDiff(change, Request.Tools),
        StepAction.Copy copy => copy.File.Upload is not null,
        _ => false,
    };

    private bool HasOtherChecks() => change is { SavesChanges: true } or { Guard: not null } or { Preview: not null }
        || change.Hosts.DistinctBy(host => host.User).Any(host => !SudoCall.List(change, host).IsEmpty);

    private bool CanList(MirrorCall call) => call.Account is null || scope.CheckUserSwitch(change, [call.Account]) == UserSwitch.Allowed;

    private bool CanReadOwnFiles() => scope.CanRead(CreateReadCommand(ListOwnItems(change)));

    /// <summary>Policy need not allow a read of the environment files that are edited, because their diff has only names.</summary>
    private StepCommand CreateReadCommand(IEnumerable<HostChangeItem> items)
    {
        if (change.Preview is not null)
            return HostPreviewRules.CreateReadCommand(items);
        var edited = Earlier.Append(change).SelectMany(step => DiffOperations.List(step)).Where(DiffOperations.WritesText)
            .Select(operation => operation.Target).Where(path => EnvFileDiff.IsEnvFile(path) && scope.IsCredentialFile(path)).ToList();
        return HostPreviewRules.CreateReadCommand(items.Where(item => !edited.Contains(item.Target)));
    }

    /// <summary>The worker holds a command to its diff or list through the host change, so a step without a rollback needs one too.</summary>
    private PlannedStep AddHostChange(PlannedStep step)
    {
        if (step.HostChange is { } planned)
            return step with { HostChange = planned with { IsDiffOptional = true } };
        var created = HostPreviewRules.CreateChange(step, HostPreviewRules.Analyze(step, Request.Tools), Request.SavedCopyLifetime);
        step = step with { HostChange = created with { IsDiffOptional = true } };
        return HostChangeSteps.HintsAtPrivileges(step.Command.Argv) ? StepHostResolver.AddEscalation(step, KnownHosts) : step;
    }

    private PlannedProbe? CreateProbe(PlannedStep step)
    {
        var hasDiffOfMatches = step.HostChange!.IsExpandedOnHost && HostPreviewRules.CanDiff(step);
        if (hasDiffOfMatches && HostPreviewRules.HasStableDiff(HostPreviewRules.AnalyzeForUndo(step, Request.Tools)))
            return null;
        var probe = HostPreviewRules.CreateProbe(step, Request.ProtectsRootLogin(change));
        return HostPreviewRules.AddEstimates(probe, step, Earlier) with { PreviewStep = step.Number };
    }

    private PlannedStep AddInspection(PlannedStep step, PlannedProbe? probe, bool showsDiff, bool canBind)
    {
        var listsProject = probe is not null && HostCommandAnalyzer.ReadMatches(probe).Calls.Any(call => call.Compose is not null);
        var items = showsDiff || listsProject ? ListItems(step) : [];
        if (listsProject && !items.Any(item => item.IsChangedPath))
            items = [];
        // The list of a project shows values from its edited .env file.
        if (listsProject && step.Preview is null && items.Any(item => scope.IsCredentialFile(item.Target)))
            probe = probe! with { IsPrivileged = true };

        var accounts = ListAccounts(step, probe, showsDiff);
        var userSwitch = accounts.Count == 0 ? UserSwitch.Allowed : scope.CheckUserSwitch(step, accounts);
        var canSwitch = userSwitch != UserSwitch.Forbidden;
        var isExact = probe is null ? IsDiffExact(items) : canSwitch || !probe.IsPrivileged;
        var isBinding = canBind && isExact;
        if (isBinding && probe is not null)
            step = step with { HostChange = step.HostChange! with { Probe = probe } };

        var readsFiles = showsDiff && !items.IsEmpty;
        var inspection = new UnnumberedPreview
        {
            Command = readsFiles ? CreateReadCommand(items) : HostPreviewRules.ListCommand,
            Items = items,
            Accounts = canSwitch ? [.. accounts] : [],
            IsBinding = isBinding || step.Preview is not null,
            ChecksUndo = step.SavesChanges && (canSwitch || !accounts.Contains(step.HostChange!.Account ?? "")),
            RequiresSudo = !DeclinesPreview && !SudoCall.MayBeOptional(step),
            OnlyWarns = !scope.IsEstimate && !Request.Intent.ChecksEveryChange,
            IsGranted = userSwitch == UserSwitch.Granted,
            ProtectsRootLogins = Request.ProtectsRootLogin(change),
            CredentialFiles = scope.CredentialFiles,
            Mirrors = Mirrors.Count == 0 ? default : [.. Mirrors],
        };
        return step with { Inspection = AddScripts(inspection) };
    }

    /// <summary>A person can change anything in a manual step, and a retry finds the files as the failed attempt has left them.</summary>
    private bool IsDiffExact(ImmutableArray<HostChangeItem> items) =>
        change.MaxRetries == 0 && !scope.EarlierChanges.Any(step => step.Ask is not null) && !HostPreviewRules.IsDisturbed(items, Earlier);

    private UnnumberedPreview AddScripts(UnnumberedPreview inspection)
    {
        if (Scripts.Count == 0)
            return inspection;
        var reader = Scripts.Select(entry => entry.Account).OfType<string>().MinBy(account => account != "root");
        return inspection with
        {
            Scripts = [.. Scripts.Select(entry => entry.Script with { IsShown = CanRead(entry.Script) })],
            ScriptReader = reader is not null && scope.CheckUserSwitch(change, [reader]) == UserSwitch.Allowed ? reader : null,
        };

        bool CanRead(NamedScript script) =>
            script.Doubt is null or NamedScriptFinder.MayBeWritten && scope.CanRead(new() { Argv = ["cat", "--", script.Path] });
    }

    private static IEnumerable<HostChangeItem> ListOwnItems(PlannedStep step) => DiffOperations.List(step).SelectMany(DiffOperations.ListItems);

    /// <summary>The inspection comes before all commands, so it also needs the files of the earlier ones.</summary>
    private ImmutableArray<HostChangeItem> ListItems(PlannedStep step)
    {
        var earlier = Earlier.Where(HostPreviewRules.IsCalculable).SelectMany(other => other.HostChange!.Items);
        var savers = (step.HostChange?.Items ?? []).Where(item => item.Action == "user");
        return [.. earlier.Concat(ListOwnItems(step)).Concat(savers).Distinct()];
    }

    /// <summary>Lists the users other than the login user. Root comes first, because it can read what all of them change.</summary>
    private static List<string> ListAccounts(PlannedStep step, PlannedProbe? probe, bool showsDiff)
    {
        List<string?> accounts = [];
        if (showsDiff)
            accounts.AddRange(DiffOperations.List(step).Where(operation => operation.Kind != HostOperationKind.Service).Select(each => each.Account));
        if (step.SavesChanges)
            accounts.Add(step.HostChange!.Account);
        if (step.Guard is { IsOptional: false })
            accounts.Add("root");
        if (probe is not null)
            accounts.AddRange(HostPreviewRules.ListAccounts(probe));
        var others = accounts.OfType<string>().Distinct(StringComparer.Ordinal).Where(account => step.Hosts.Any(host => host.User != account));
        return [.. others.OrderBy(account => account != "root")];
    }
}
