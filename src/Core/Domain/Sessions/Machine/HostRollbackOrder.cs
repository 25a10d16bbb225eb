using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Sessions.Machine.HostChangeRules;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Orders rollbacks so that a service is activated after its files are back. A host ensures this for the automatic steps of one user. Written
/// rollbacks and the files of other users need their own calls, so their steps move ahead of the service's.
/// </summary>
internal static class HostRollbackOrder
{
    /// <param name="numbers">The steps to roll back, newest first.</param>
    public static ImmutableArray<int> PutFilesBeforeServices(SessionPlan plan, ImmutableArray<int> numbers) =>
        PutFilesBeforeServices([.. numbers.Select(number => plan.Steps[number - 1])], plan.Steps);

    /// <param name="steps">The steps to roll back, newest first.</param>
    /// <param name="planned">All steps, including those that have not run.</param>
    public static ImmutableArray<int> PutFilesBeforeServices(List<PlannedStep> steps, IReadOnlyList<PlannedStep> planned)
    {
        steps = WrittenActivationOrder.PutFilesFirst(steps, planned);
        if (!steps.Exists(RestoresServices) || steps.DistinctBy(step => (IsRestoredOnHosts(step), step.HostChange?.Account)).Count() == 1)
            return [.. steps.Select(step => step.Number)];
        return [.. steps.SelectMany(step => ListStepsToMoveAhead(step, steps).Append(step)).Select(step => step.Number).Distinct()];
    }

    private static bool RestoresServices(PlannedStep step) => IsRestoredOnHosts(step) && step.HostChange!.HasServices;

    private static IEnumerable<PlannedStep> ListStepsToMoveAhead(PlannedStep step, List<PlannedStep> steps)
    {
        if (!RestoresServices(step))
            return [];
        var earlier = FindStepsOnSameHosts(step, steps).Where(other => other.Number < step.Number).ToList();
        // If an earlier step stopped the service, that step's rollback activates it.
        var activates = ListServices(step, "restart", "reload", "stop", HostChangeItem.Run)
            .Any(service => !earlier.Exists(other => Stops(other, service)));
        var files = earlier.Where(other => !RestoresServices(other)).TakeWhile(other => activates || IsRestoredOnHosts(other)).ToList();
        // An activation waits for the older version of this step's file, which cannot come back before this one.
        if (files.Exists(other => ListPaths(other).Intersect(ListPaths(step), StringComparer.Ordinal).Any()))
            files.RemoveAll(ActivationRules.IsWrittenActivation);
        return files.Take(files.FindLastIndex(other => !AreRestoredTogether(step, other)) + 1);
    }

    private static IEnumerable<string> ListPaths(PlannedStep step) =>
        (step.HostChange?.Items ?? []).Where(item => item.IsChangedPath).Select(item => HostPaths.RemoveParents(item.Target));

    private static bool Stops(PlannedStep step, string service)
    {
        if (IsRestoredOnHosts(step))
            return ListServices(step, "stop").Contains(service);
        return ServiceStopAnalyzer.MayStop(step, service);
    }

    private static IEnumerable<string> ListServices(PlannedStep step, params string[] verbs) => step.HostChange!.Items
        .Where(item => item.Action == HostChangeItem.Service && verbs.Contains(item.Name)).Select(item => ServiceIntent.RemoveSuffix(item.Target));
}
