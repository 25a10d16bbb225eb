using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Completes the inspections that <see cref="InspectionPlanner"/> has requested, once every step's files are known.</summary>
internal sealed class StepInspectionBuilder(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
{
    private static readonly StepCommand HostRead = new() { Argv = ["ls"] };

    public static void AddInspections(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var builder = new StepInspectionBuilder(request, steps);
        for (var index = 0; index < steps.Count; index++)
        {
            if (steps[index] is not ({ Hosts.IsDefaultOrEmpty: false } planned, { Inspection: { } wanted } step))
                continue;
            planned = wanted.IsAllowed
                ? builder.AddInspection(planned, wanted)
                : planned with { Inspection = new() { Command = HostRead, IsForbidden = true } };
            steps[index] = (planned, step);
            builder.ShareWithPreviewStep(planned);
        }
    }

    private PlannedStep AddInspection(PlannedStep step, InspectionRequest wanted)
    {
        step = step with { Hosts = [.. step.Hosts.Select(host => host with { BecomeMethod = request.Hosts[host.Name].BecomeMethod })] };
        var probe = step.Preview is null && wanted.IsBinding ? CreateProbe(step) : step.HostChange?.Probe;
        var readsEdits = probe is not null && HostCommandAnalyzer.ReadMatches(probe).Calls.Any(call => call.Compose is not null);
        var items = wanted.ShowsDiff || readsEdits ? ListItems(step) : [];
        if (readsEdits && !items.Any(item => item.IsChangedPath))
            items = [];
        // The list of a project shows values from its edited .env file.
        if (readsEdits && step.Preview is null && items.Any(IsCredentialFile))
            probe = probe! with { IsPrivileged = true };
        var accounts = ListAccounts(step, probe, wanted.ShowsDiff);
        var needsGrant = accounts.Count > 0 && !request.Policy.Settings.CanPreviewWithPrivileges;
        var canSwitch = !needsGrant || PrivilegedPreviewRule.FindGrant(step, accounts, request) is not null;
        var isBinding = wanted.IsBinding && (probe is null ? !IsDisturbed(step, items) : canSwitch || !probe.IsPrivileged);
        if (isBinding && probe is not null)
            step = step with { HostChange = step.HostChange! with { Probe = probe } };
        var inspection = new PlannedInspection
        {
            Command = items.IsEmpty || !wanted.ShowsDiff ? HostRead : HostChangePlanner.CreateReadCommand(step, new() { Items = items }),
            Items = items,
            Accounts = canSwitch ? [.. accounts] : [],
            IsBinding = isBinding || step.Preview is not null,
            ChecksUndo = step.Rollback is { Automatic: true } && (canSwitch || !accounts.Contains(step.HostChange!.Account ?? "")),
            RequiresSudo = wanted.RequiresSudo,
            IsGranted = needsGrant && canSwitch,
            ProtectsRootLogins = RootLoginRule.AppliesTo(step, request.Profile, request.Policy),
            CredentialFiles = [.. request.Policy.CredentialFiles.Except(CredentialFileDetector.ShippedPatterns, StringComparer.Ordinal)],
        };
        var usesSudo = !inspection.Accounts.IsEmpty || step.Become is not null || TypedSudoScript.MentionsSudo(step.Command);
        return (usesSudo ? SudoPasswordPlanner.AddPassword(step, request) : step) with { Inspection = inspection };
    }

    private PlannedProbe? CreateProbe(PlannedStep step)
    {
        var effects = step.HostChange!.IsExpandedOnHost
            ? HostChangePlanner.AnalyzeForUndo(step, request)
            : HostChangePlanner.Analyze(step, request.Policy);
        return HostProbePlanner.CreateProbe(step, effects, request) is { } probe
            ? HostProbePlanner.AddEstimates(probe, steps, 0, [step]) with { PreviewStep = step.Number }
            : null;
    }

    private bool IsCredentialFile(HostChangeItem item) => new CredentialFileDetector(request.Policy.CredentialFiles).IsCredentialFile(item.Target);

    private bool IsDisturbed(PlannedStep step, ImmutableArray<HostChangeItem> items) =>
        EstimatedDiffRule.IsDisturbed(items, HostProbePlanner.ListEarlierChanges(steps, 0, step));

    /// <summary>The inspection comes before all commands, so it also needs the files of the earlier ones.</summary>
    private ImmutableArray<HostChangeItem> ListItems(PlannedStep step)
    {
        var earlier = HostProbePlanner.ListEarlierChanges(steps, 0, step).Where(EstimatedDiffRule.IsCalculable);
        var own = DiffOperations.List(step).SelectMany(DiffOperations.ListItems);
        var savers = (step.HostChange?.Items ?? []).Where(item => item.Action == "user");
        return [.. earlier.SelectMany(other => other.HostChange!.Items).Concat(own).Concat(savers).Distinct()];
    }

    /// <summary>Lists the users other than the login user. Root comes first, because it can read what all of them change.</summary>
    private static List<string> ListAccounts(PlannedStep step, PlannedProbe? probe, bool showsDiff)
    {
        List<string?> accounts = [];
        if (showsDiff)
            accounts.AddRange(DiffOperations.List(step).Where(operation => operation.Kind != HostOperationKind.Service).Select(each => each.Account));
        if (step.Rollback is { Automatic: true })
            accounts.Add(step.HostChange!.Account);
        if (step.Guard is { IsOptional: false })
            accounts.Add("root");
        if (probe is not null)
            accounts.AddRange(PrivilegedPreviewRule.ListAccounts(probe));
        var others = accounts.OfType<string>().Distinct(StringComparer.Ordinal).Where(account => step.Hosts.Any(host => host.User != account));
        return [.. others.OrderBy(account => account != "root")];
    }

    private void ShareWithPreviewStep(PlannedStep owner)
    {
        if (owner.Preview is not { } preview)
            return;
        var index = steps.FindIndex(entry => entry.Planned.StepId == preview.PreviewStepId);
        var shared = steps[index].Planned with { Inspection = owner.Inspection, Hosts = owner.Hosts, Credentials = owner.Credentials };
        steps[index] = (shared, steps[index].Step);
    }
}
