using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Completes the numbered preview steps of changes on hosts.</summary>
internal static class HostPreviewPlanner
{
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
            var command = HostChangePlanner.CreateReadCommand(preview, change);
            preview = preview with { HostChange = change, Command = command, Files = files.IsEmpty ? default : files };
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
}
