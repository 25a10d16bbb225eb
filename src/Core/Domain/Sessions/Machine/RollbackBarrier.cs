using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// The point at which a rollback pauses. An irreversible change can depend on any earlier step, such as a backup on another host, so only a
/// person can decide to reverse those.
/// </summary>
/// <param name="Irreversible">The irreversible changes that follow a step of the rollback, oldest first.</param>
/// <param name="Allowed">The steps to roll back before the pause, in order.</param>
/// <param name="Withheld">The other steps of the rollback, in order.</param>
internal sealed record RollbackBarrier(ImmutableArray<int> Irreversible, ImmutableArray<int> Allowed, ImmutableArray<int> Withheld)
{
    /// <summary>Whether the rollback has reached the barrier. In a paused run, the next request to roll back then passes it.</summary>
    public bool IsReached => Allowed.IsEmpty;

    /// <summary>Returns the barrier for a rollback of the whole run, or null.</summary>
    public static RollbackBarrier? Find(Session session) => Find(session, RollbackStepSelector.SelectAllSteps(session));

    /// <summary>Returns the barrier for a rollback of the given steps, or null.</summary>
    public static RollbackBarrier? Find(Session session, ImmutableArray<int> numbers)
    {
        var irreversible = ImmutableArray<int>.Empty;
        var withheld = new HashSet<int>();
        var planned = numbers.Order().Select(number => session.Plan.Steps[number - 1]);
        // The lines of a queue depend only on those that ran before them on the same host.
        foreach (var steps in planned.GroupBy(step => step.QueueHost, StringComparer.Ordinal))
        {
            var first = steps.First();
            var later = QueueRules.ListOwnSteps(session.Plan, first).Select(step => step.Number)
                .Where(number => number > first.Number && IrreversibleChangeRules.IsIrreversible(session, number)).ToList();
            if (later.Count == 0)
                continue;
            irreversible = irreversible.AddRange(later);
            withheld.UnionWith(ListWithheldSteps(session, [.. steps], later[^1]).Select(step => step.Number));
        }

        if (withheld.Count == 0)
            return null;
        return new(irreversible, [.. numbers.Where(number => !withheld.Contains(number))], [.. numbers.Where(withheld.Contains)]);
    }

    private static IEnumerable<PlannedStep> ListWithheldSteps(Session session, List<PlannedStep> steps, int lastIrreversible)
    {
        var earlier = steps.FindAll(step => step.Number <= lastIrreversible);
        var lastStart = steps.FindLast(step => step.Number > lastIrreversible && EndsOutage(session, step, earlier));
        var boundary = lastStart?.Number ?? lastIrreversible;
        var later = steps.FindAll(step => step.Number > boundary);
        return steps.Where(step => step.Number <= boundary || AppliesOnlyWithheldFiles(step, earlier, later))
            .Where(step => !GuardRules.IsRevertedByHosts(session, step));
    }

    /// <summary>Reversing a start, but not the earlier stop, would leave the service down during the pause.</summary>
    private static bool EndsOutage(Session session, PlannedStep step, List<PlannedStep> earlier) =>
        session.Steps[step.Number - 1].State == StepState.Succeeded
        && HostChangeRules.FindStepsOnSameHosts(step, earlier).Any(other => ServiceStopFinder.IsStoppedBy(step, other));

    /// <summary>Such a restart achieves nothing now, and is needed if an operator later restores the files.</summary>
    private static bool AppliesOnlyWithheldFiles(PlannedStep step, List<PlannedStep> earlier, List<PlannedStep> later) =>
        AppliesFiles(step)
        && HostChangeRules.FindStepsOnSameHosts(step, earlier).Any()
        && HostChangeRules.FindStepsOnSameHosts(step, later).All(other => other.Number > step.Number || AppliesFiles(other));

    internal static bool AppliesFiles(PlannedStep step) =>
        ReloadDetector.IsRestartOrReload(step) || step.Command.Argv.SequenceEqual(step.Rollback!.Command.Argv, StringComparer.Ordinal);
}
