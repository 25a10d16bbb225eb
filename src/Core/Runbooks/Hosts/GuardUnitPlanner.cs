using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Puts a queue's changes to access under one guard, because only their joint result has to allow a login.</summary>
internal static class GuardUnitPlanner
{
    /// <summary>A host waits while each step runs on the other hosts.</summary>
    private const int SecondsPerHost = 30;

    /// <summary>How long other commands can delay a unit's next step.</summary>
    private const int MaxInterruptionSeconds = 600;

    public static void JoinGuards(PlanningRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        // A guard cannot wait for an approver.
        if (request is not { ApproveOnce: true, Intent.SharesGuard: true })
            return;
        var plan = steps.ConvertAll(entry => entry.Planned);
        foreach (var unit in FindUnits(plan).Where(unit => unit.Count > 1))
        {
            foreach (var member in Join(unit, plan))
                steps[member.Number - 1] = (member, steps[member.Number - 1].Step);
            for (var index = unit[0].Number - 1; index < unit[^1].Number; index++)
                steps[index] = (RollBackOnFailure(steps[index].Planned), steps[index].Step);
        }
    }

    /// <summary>Hosts revert an unfinished unit anyway, so the run must not end as if its steps stayed.</summary>
    private static PlannedStep RollBackOnFailure(PlannedStep step) =>
        step with { OnFailure = OnFailure.Rollback, RequiresRollback = step.Rollback is not null };

    /// <summary>A host has one guard at a time, so any other guarded step on it ends a unit.</summary>
    private static List<List<PlannedStep>> FindUnits(List<PlannedStep> plan)
    {
        var units = new List<List<PlannedStep>>();
        foreach (var step in plan.Where(step => step is { Guard: not null, Omitted: null, Hosts.IsDefaultOrEmpty: false }))
        {
            var hosts = ListHosts(step).ToHashSet(StringComparer.Ordinal);
            var unit = units.FindLast(other => hosts.Overlaps(ListHosts(other[0])));
            if (unit is [{ Rollback.Automatic: true } first, ..] && step.Rollback!.Automatic && hosts.SetEquals(ListHosts(first)))
                unit.Add(step);
            else
                units.Add([step]);
        }

        return units;
    }

    private static IEnumerable<string> ListHosts(PlannedStep step) => step.Hosts.Select(host => host.Name);

    private static IEnumerable<PlannedStep> Join(List<PlannedStep> unit, List<PlannedStep> plan)
    {
        var activation = AccessFiles.FindActivation([.. unit.SelectMany(step => step.HostChange!.Items)], areAllPerformed: false);
        // This step records the activation, so that a rollback repeats it.
        var activator = unit.FindLastIndex(step => step.HostChange!.Items.Any(AccessFiles.IsSshService));
        return unit.Select((step, index) => step with
        {
            HostChange = step.HostChange! with { IsUndoOptional = false },
            Guard = step.Guard! with
            {
                Activation = index == activator ? activation : null,
                IsOptional = unit.TrueForAll(member => member.Guard!.IsOptional),
                Unit = new(unit[0].Number, unit[^1].Number, GetHoldSeconds(step, unit.ElementAtOrDefault(index + 1), plan)),
            },
        });
    }

    private static int GetHoldSeconds(PlannedStep step, PlannedStep? next, List<PlannedStep> plan)
    {
        if (next is null)
            return 0;
        var interruption = plan.Take(step.Number..(next.Number - 1)).Sum(other => other.TimeoutSeconds);
        return step.Guard!.TimeoutSeconds + (SecondsPerHost * (step.Hosts.Length - 1)) + Math.Min(interruption, MaxInterruptionSeconds);
    }
}
