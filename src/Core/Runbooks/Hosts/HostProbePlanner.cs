using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Plans the automatic previews that list what a command matches, where no diff can be calculated.</summary>
internal static class HostProbePlanner
{
    /// <summary>Returns whether a list takes the place of a diff. The diff of an ad hoc command must also look the same after the approval.</summary>
    public static bool PrefersList(HostCommandEffects effects, Runbook runbook) =>
        runbook.Intent.HasOptionalPreviews ? !HostPreviewRules.HasStableDiff(effects) : effects.PreviewProblem is not null;

    public static PlannedProbe? CreateProbe(PlannedStep step, HostCommandEffects effects, PlanningRequest request)
    {
        if (!PrefersList(effects, request.Runbook) || !HostPreviewRules.CanProbe(step))
            return null;
        var command = HostCommandAnalyzer.ReadMatches(step.Command);
        if (!command.NeedsList && request.Intent.HasOptionalPreviews)
            return null;
        // This preview only tells approvers that there is none, which takes no privileges.
        if (command.Calls.IsEmpty && !effects.IsExpandedOnHost)
            return new() { Command = step.Command };
        return HostPreviewRules.CreateProbe(step, request.ProtectsRootLogin(step));
    }

    /// <summary>Gives a preview step and its steps the same probe. A rolling update has one such step for each wave.</summary>
    public static void CompletePreview(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, List<PlannedStep> owners)
    {
        var change = owners[0].HostChange!;
        var earlier = owners.SelectMany(owner => ListEarlierChanges(steps, index, owner));
        var probe = HostPreviewRules.AddEstimates(change.Probe!, owners[0], earlier) with { PreviewStep = index + 1 };
        foreach (var owner in owners)
        {
            var repeated = owner.Preview! with { Command = HostPreviewRules.ListCommand };
            var completed = owner with { HostChange = owner.HostChange! with { Probe = probe }, Preview = repeated };
            steps[owner.Number - 1] = (completed, steps[owner.Number - 1].Step);
        }

        var preview = steps[index].Planned with
        {
            HostChange = change with { Probe = probe },
            Command = HostPreviewRules.ListCommand,
            Files = owners[0].Files,
        };
        steps[index] = (probe.IsPrivileged ? AddBecomeSettings(preview, owners) : preview, steps[index].Step);
    }

    /// <summary>Lists the changes on the owner's hosts from the step at <paramref name="index"/> up to the owner.</summary>
    public static IEnumerable<PlannedStep> ListEarlierChanges(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, PlannedStep owner) =>
        HostPreviewRules.SelectChangesOnSameHosts(owner, steps.Take(index..(owner.Number - 1)).Select(entry => entry.Planned));

    private static PlannedStep AddBecomeSettings(PlannedStep preview, List<PlannedStep> owners)
    {
        var hosts = owners.SelectMany(owner => owner.Hosts).DistinctBy(host => host.Name).ToImmutableArray();
        var passwords = hosts.Select(host => host.BecomeCredential).OfType<string>()
            .Select(id => new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds));
        return preview with { Hosts = hosts, Credentials = [.. preview.Credentials.UnionBy(passwords, use => use.Id)] };
    }
}
