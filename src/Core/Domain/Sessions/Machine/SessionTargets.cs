using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>A run that may still act although the session has lost sight of it: until then its worker has killed it by its own clock.</summary>
internal sealed record OrphanRun(RunKey Key, WorkerId Worker, DateTimeOffset Until);

/// <summary>What a session has to do with its targets.</summary>
internal static class SessionTargets
{
    private const string HostPrefix = "host:";

    /// <summary>No target.</summary>
    public static ImmutableSortedSet<string> None { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Every target of a plan, in order; taken together, once.</summary>
    public static ImmutableArray<string> Of(SessionPlan plan)
    {
        var all = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var step in plan.Steps)
            if (!step.Targets.IsDefaultOrEmpty) all.UnionWith(step.Targets);
        return [.. all];
    }

    /// <summary>Whether a plan has any.</summary>
    public static bool Any(SessionPlan plan)
    {
        foreach (var step in plan.Steps)
            if (!step.Targets.IsDefaultOrEmpty) return true;
        return false;
    }

    /// <summary>The session is over, or waits for people before it acted: it has no use for its targets (what it lost sight of apart).</summary>
    public static bool AreOver(Session session) => session.Ended || (IsWithPeople(session) && session.ActedOn.IsEmpty);

    /// <summary>The session waits for people, and has given back those of its targets that it has not acted on.</summary>
    public static bool ArePartlyOver(Session session) => IsWithPeople(session) && session is { HoldsTargets: false, ActedOn.IsEmpty: false };

    /// <summary>Of the targets that it has acted on, those where it did more than to look at what would change.</summary>
    public static ImmutableSortedSet<string> Changed(Session session)
    {
        var steps = session.Plan.Steps;
        var previews = steps.Select(s => s.Preview?.FoundBy).OfType<string>().ToHashSet(StringComparer.Ordinal);
        if (previews.Count == 0) return session.ActedOn;
        return session.ActedOn.Intersect(steps
            .Where(s => !s.Targets.IsDefaultOrEmpty && session.Steps[s.Number - 1].Dispatched && !(s.StepId is { } id && previews.Contains(id)))
            .SelectMany(s => s.Targets));
    }

    private static bool IsWithPeople(Session session) =>
        session.State == SessionState.Paused || session is { State: SessionState.WaitingForApproval, HoldsTargets: false };

    /// <summary>
    /// Targets of a step on which an attempt may have acted, once it is over: of its hosts those where something ran, and all else that it names.
    /// </summary>
    public static IEnumerable<string> ActedOnBy(PlannedStep step, StepProgress progress)
    {
        if (step.Targets.IsDefaultOrEmpty || progress.Outcome is null or StepOutcome.NotRun) return [];
        // A playbook can delegate tasks to any host of its step, also to one whose turn has not come.
        if (step.Hosts.IsDefaultOrEmpty || StepConnectorTable.Find(step.Connector ?? "") is { TakesAllHosts: true }) return step.Targets;
        var untouched = step.Hosts.Where(h => progress.Hosts.GetValueOrDefault(h.Name) is not { MayHaveActed: true })
            .Select(h => HostPrefix + h.Name).ToHashSet(StringComparer.Ordinal);
        return step.Targets.Where(target => !untouched.Contains(target));
    }

    /// <summary>Notes a run whose end nobody has told. One that is not known to have started may start at this very moment.</summary>
    public static ImmutableArray<OrphanRun> WithOrphan(Session session, bool isOpen, DateTimeOffset now)
    {
        if (!isOpen || session.Run is not { } run) return session.Orphans;
        var worker = session.Placement.HasWorker ? session.Placement.Worker : session.Former?.Placement.Worker;
        return worker is { } at ? session.Orphans.Add(new(run.Key, at, run.Started ? run.ResultBy : now + run.Patience)) : session.Orphans;
    }
}
