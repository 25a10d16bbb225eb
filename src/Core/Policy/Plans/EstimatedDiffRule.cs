using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Makes the diff of an ad hoc command an estimate if an earlier command in its queue may change the same files in a way that cannot be
/// calculated. Approvers see such a diff, but every line of it is ignored when it is repeated.
/// </summary>
internal static class EstimatedDiffRule
{
    private static readonly ImmutableArray<string> EveryLine = ["^"];

    /// <summary>Returns whether a later diff can take the step's changes into account.</summary>
    public static bool IsCalculable(PlannedStep step) =>
        step.HostChange is not null && HostCommandAnalyzer.Analyze(step, step.Command).PreviewProblem is null;

    public static bool IsDisturbed(ImmutableArray<HostChangeItem> items, IEnumerable<PlannedStep> earlier) => earlier
        .Where(step => !IsCalculable(step))
        .SelectMany(step => HostCommandAnalyzer.ReadMatches(step.Command).Impacts)
        .Where(impact => impact.Kind is not (HostImpacts.Service or HostImpacts.Signal))
        .Any(impact => items.Any(item => impact.Overlaps(item.Target)));

    /// <param name="index">The position of the owner's completed preview step.</param>
    public static void Apply(List<(PlannedStep Planned, RunbookStep Step)> steps, int index, PlannedStep owner)
    {
        var preview = steps[index].Planned;
        if (!owner.HostChange!.IsDiffOptional || !IsDisturbed(preview.HostChange!.Items, HostProbePlanner.ListEarlierChanges(steps, index, owner)))
            return;
        steps[index] = (preview with { Outputs = [preview.Outputs[0] with { Ignore = EveryLine }] }, steps[index].Step);
        steps[owner.Number - 1] = (owner with { Preview = owner.Preview! with { Ignore = EveryLine } }, steps[owner.Number - 1].Step);
    }
}
