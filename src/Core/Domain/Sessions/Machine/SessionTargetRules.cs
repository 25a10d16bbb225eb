using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// A step execution that the session lost track of and that may still be running. The worker's own timeout kills it by <see cref="Until"/>.
/// </summary>
internal sealed record OrphanRun(RunKey Key, WorkerId Worker, DateTimeOffset Until);

/// <summary>Determines which target locks a session needs, keeps and can release.</summary>
internal static class SessionTargetRules
{
    public static ImmutableSortedSet<string> EmptySet { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Returns the distinct targets of all steps in sorted order. They are locked together.</summary>
    public static ImmutableArray<string> GetAllLocks(Session session)
    {
        var all = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var step in session.Plan.Steps)
            if (!step.Locks.IsDefaultOrEmpty) all.UnionWith(NamespaceLockRules.GetLocks(session, step));
        return [.. all];
    }

    /// <summary>Returns the targets whose locks the session acquired for a decision, and relies on once that is committed.</summary>
    public static ImmutableArray<string> GetAcquiredTargets(Session? before, Session after)
    {
        if (before is null) return [];
        if (after.HoldsTargets && !before.HoldsTargets) return GetAllLocks(after);
        return after.YieldedTargets.IsEmpty ? [.. before.YieldedTargets] : [];
    }

    public static bool HasTargets(SessionPlan plan)
    {
        foreach (var step in plan.Steps)
            if (!step.Locks.IsDefaultOrEmpty) return true;
        return false;
    }

    /// <summary>
    /// Returns whether the session no longer needs its target locks, because it has ended, only follows a log, or is waiting for a
    /// person or its window before acting on any target. Orphaned executions are not considered.
    /// </summary>
    public static bool CanReleaseAllLocks(Session session) => session.Ended || session.HasFinishedChanges
        || (IsWaitingForPerson(session) && session.ActedOn.IsEmpty) || WindowRules.GetScheduledTime(session) is not null;

    /// <summary>Returns whether the session is waiting for a person and keeps only the locks on targets that it has acted on.</summary>
    public static bool CanReleaseUnusedLocks(Session session) =>
        IsWaitingForPerson(session) && session is { HoldsTargets: false, ActedOn.IsEmpty: false };

    /// <summary>Returns the targets that the session has acted on, excluding those on which it only ran previews.</summary>
    public static ImmutableSortedSet<string> GetChangedTargets(Session session)
    {
        var steps = session.Plan.Steps;
        var previews = steps.Select(s => s.Preview?.PreviewStepId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        if (previews.Count == 0) return session.ActedOn;
        return session.ActedOn.Intersect(steps
            .Where(s => !s.Locks.IsDefaultOrEmpty && session.Steps[s.Number - 1].Dispatched && !(s.StepId is { } id && previews.Contains(id)))
            .SelectMany(s => NamespaceLockRules.GetLocks(session, s)));
    }

    /// <summary>
    /// Returns the targets that stay locked only because an orphaned execution, such as a preview on a lost worker, may still use them.
    /// </summary>
    public static IEnumerable<string> GetOrphanTargets(Session session, DateTimeOffset now) => session.Orphans
        .Where(orphan => orphan.Until > now)
        .Select(orphan => session.Plan.Steps[orphan.Key.Step - 1])
        .Where(step => !step.Locks.IsDefaultOrEmpty)
        .SelectMany(step => NamespaceLockRules.GetLocks(session, step))
        .Except(session.ActedOn.Union(session.YieldedTargets), StringComparer.Ordinal);

    private static bool IsWaitingForPerson(Session session) =>
        session.State == SessionState.Paused || session is { State: SessionState.WaitingForApproval, HoldsTargets: false };

    /// <summary>
    /// Returns the targets that a finished attempt may have acted on: the hosts where the step ran, and all of its other targets.
    /// </summary>
    public static IEnumerable<string> GetAffectedTargets(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        if (step.Locks.IsDefaultOrEmpty || progress.IsUnchanged || progress.Outcome is null or StepOutcome.NotRun) return [];
        // A playbook can delegate tasks to any host of the step, including hosts that have not started yet.
        if (step.Hosts.IsDefaultOrEmpty || StepConnectorRegistry.FindByName(step.Connector ?? "") is { HandlesMultipleHosts: true })
            return NamespaceLockRules.GetLocks(session, step);
        var untouched = step.Hosts.Where(h => progress.Hosts.GetValueOrDefault(h.Name) is not { MayHaveActed: true })
            .Select(h => TargetLockNames.ForHost(h.Name)).ToHashSet(StringComparer.Ordinal);
        return step.Locks.Where(target => !untouched.Contains(target));
    }

    /// <summary>
    /// Returns the session's orphaned executions, adding the running one if its result is still outstanding. An execution that is not known
    /// to have started could start now, so it gets the full timeout.
    /// </summary>
    public static ImmutableArray<OrphanRun> GetUpdatedOrphans(Session session, bool isOutstanding, DateTimeOffset now)
    {
        if (!isOutstanding || session.Run is not { } execution)
            return session.Orphans;
        var worker = session.Placement.HasWorker ? session.Placement.Worker : session.Former?.Placement.Worker;
        return worker is { } workerId
            ? session.Orphans.Add(new(execution.Key, workerId, execution.Started ? execution.ResultBy : now + execution.ResultTimeout))
            : session.Orphans;
    }
}
