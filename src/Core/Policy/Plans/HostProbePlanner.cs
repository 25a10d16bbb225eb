using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Plans the automatic previews that list what a command matches, where no diff can be calculated.</summary>
internal static class HostProbePlanner
{
    /// <summary>What policy and approvers see as the command of such a preview.</summary>
    private static readonly StepCommand DisplayedCommand = new() { Argv = ["ls"] };

    public static bool CanList(PlannedStep step, bool readsDocker = true) =>
        CanProbe(step) && HostCommandAnalyzer.ReadMatches(step.Command, readsDocker).NeedsList;

    /// <summary>Returns whether a list takes the place of a diff. The diff of an ad hoc command must also look the same after the approval.</summary>
    public static bool PrefersList(HostCommandEffects effects, Runbook runbook) => effects.PreviewProblem is not null
        || (runbook.RunbookId == AdHocCommand.RunbookId && !InstalledSourceFinder.ChangesOnlyStableFiles(effects.Operations));

    public static PlannedProbe? CreateProbe(PlannedStep step, HostCommandEffects effects, CompileRequest request)
    {
        if (!request.CanProbeHosts || !PrefersList(effects, request.Runbook) || !CanProbe(step))
            return null;
        var command = HostCommandAnalyzer.ReadMatches(step.Command, readsDocker: request.HasTenthFormat);
        if (!command.NeedsList && request.Runbook.RunbookId == AdHocCommand.RunbookId)
            return null;
        // This preview only tells approvers that there is none, which takes no privileges.
        if (command.Calls.IsEmpty && !effects.IsExpandedOnHost)
            return new() { Command = step.Command };
        var isPrivileged = step.Become is not null || command.SwitchesUser || RootLoginRule.AppliesTo(step, request.Profile, request.Policy);
        var usesDocker = command.Calls.Any(call => call.UsesDocker);
        return new() { Command = step.Command, Become = step.Become, IsPrivileged = isPrivileged, ListsContainers = usesDocker };
    }

    /// <summary>Gives a preview step and its steps the same probe. A rolling update has one such step for each wave.</summary>
    public static void CompletePreview(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, List<PlannedStep> owners)
    {
        var change = owners[0].HostChange!;
        var probe = AddEstimates(change.Probe!, steps, index, owners) with { PreviewStep = index + 1 };
        foreach (var owner in owners)
        {
            var repeated = owner.Preview! with { Command = DisplayedCommand };
            var completed = owner with { HostChange = owner.HostChange! with { Probe = probe }, Preview = repeated };
            steps[owner.Number - 1] = (completed, steps[owner.Number - 1].Step);
        }

        var preview = steps[index].Planned with { HostChange = change with { Probe = probe }, Command = DisplayedCommand, Files = owners[0].Files };
        steps[index] = (probe.IsPrivileged ? AddBecomeSettings(preview, owners) : preview, steps[index].Step);
    }

    /// <summary>Marks the calls whose lists the steps from <paramref name="index"/> onward can change.</summary>
    public static PlannedProbe AddEstimates(
        PlannedProbe probe, List<(PlannedStep Planned, RunbookStep Step)> steps, int index, List<PlannedStep> owners)
    {
        var impacts = owners.SelectMany(owner => ListEarlierChanges(steps, index, owner)).DistinctBy(step => step.Command)
            .SelectMany(step => HostCommandAnalyzer.ReadMatches(step.Command).Impacts).ToList();
        var estimated = HostCommandAnalyzer.ReadMatches(probe).Calls.Index().Where(call => IsEstimate(call.Item, owners[0], impacts));
        return probe with { EstimatedCalls = [.. estimated.Select(call => call.Index)] };
    }

    private static bool CanProbe(PlannedStep step) =>
        step is { HasOutsideState: false, Copy: null } && StepConnectorRegistry.GetForStep(step).SupportsScripts;

    // A guard must run the command unchanged. A long list in the environment would keep the host from removing the step's input files.
    private static bool IsEstimate(ProbeCall call, PlannedStep owner, List<HostImpact> impacts) =>
        (!call.IsAlsoCompared && impacts.Exists(call.IsDisturbedBy))
        || (owner.Guard is not null && call.Enforcement == MatchEnforcement.Limited)
        || (!owner.Files.IsDefaultOrEmpty && call.Impacts.Any(impact => impact.Kind == HostImpacts.Deletion));

    public static IEnumerable<PlannedStep> ListEarlierChanges(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, PlannedStep owner)
    {
        var hosts = owner.Hosts.Select(host => host.Name).ToHashSet(StringComparer.Ordinal);
        return steps.Take(index..(owner.Number - 1)).Select(entry => entry.Planned)
            .Where(step => step is { IsProvenReadOnly: false, Hosts.IsDefault: false } && step.Hosts.Any(host => hosts.Contains(host.Name)));
    }

    private static PlannedStep AddBecomeSettings(PlannedStep preview, List<PlannedStep> owners)
    {
        var hosts = owners.SelectMany(owner => owner.Hosts).DistinctBy(host => host.Name).ToImmutableArray();
        var passwords = hosts.Select(host => host.BecomeCredential).OfType<string>()
            .Select(id => new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds));
        return preview with { Hosts = hosts, Credentials = [.. preview.Credentials.UnionBy(passwords, use => use.Id)] };
    }
}
