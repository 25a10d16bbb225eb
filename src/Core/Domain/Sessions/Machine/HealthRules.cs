using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a default rollback from causing an outage, by what the hosts have reported about their services (ADR 49).</summary>
internal static class HealthRules
{
    /// <summary>Returns whether a person decides about the step's failed health check. A retry then repeats only that check.</summary>
    public static bool NeedsDecision(Session session, int number)
    {
        var progress = session.Steps[number - 1];
        return (session.Plan.Steps[number - 1].OnUnhealthy == OnUnhealthy.Ask || IsStillStarting(progress))
            && HasOnlyFailedChecks(progress)
            && ListFailedHosts(progress).Exists(host => host.Health!.KeepReason != KeepReason.Recovered)
            && session.Steps.All(step => step.RollbackState is null)
            && !RollbackStepSelector.SelectAllSteps(session).IsEmpty;
    }

    /// <summary>Returns whether a container was still starting when the wait ended, and no other host needs a rollback.</summary>
    public static bool IsStillStarting(StepProgress step)
    {
        var reports = ListFailedHosts(step).ConvertAll(host => host.Health);
        return step is { State: StepState.Failed, Outcome: StepOutcome.Failed }
            && reports.Exists(health => health?.KeepReason == KeepReason.Starting)
            && reports.TrueForAll(health => health is { KeepReason: KeepReason.Starting } or { HasFailedCheck: true, KeepReason: not null });
    }

    /// <summary>Lists the hosts on which a retry of the step only checks the health again. A read is simply repeated.</summary>
    public static ImmutableArray<HostProgress> ListRechecks(Session session, int number) =>
        NeedsDecision(session, number) && session.Plan.Steps[number - 1].HostChange is not null
            ? [.. ListFailedHosts(session.Steps[number - 1])]
            : [];

    public static HostChangeScope AddToScope(HostChangeScope scope, Session session, int number, bool isRollback)
    {
        if (isRollback)
            return session.Rollback is { Kept: { IsEmpty: false } kept } ? scope with { Kept = kept } : scope;
        var rechecks = session.Steps[number - 1].Rechecks;
        if (rechecks.IsEmpty || session.Run is { IsInspection: true })
            return scope;
        return scope with
        {
            RecheckedHosts = [.. rechecks.Select(host => host.Host)],
            UnfinishedHosts = [.. rechecks.Where(host => host.Health!.HasSkippedChanges).Select(host => host.Host)],
        };
    }

    /// <summary>Says why the step's failure rolls back nothing on any host, or returns null.</summary>
    public static string? ExplainKeptRun(StepProgress failed)
    {
        var hosts = ListFailedHosts(failed);
        if (!HasOnlyFailedChecks(failed) || hosts.Exists(host => host.Health!.KeepReason is null))
            return null;
        var skipped = hosts.Exists(host => host.Health!.HasSkippedChanges) ? "; the rest of the command did not run" : "";
        return $"{skipped}; the changes stay, because {Describe(hosts[0].Health!.KeepReason!.Value)}";
    }

    /// <summary>Lists what a rollback that nobody has requested must leave: the step that started such services, and those before it.</summary>
    public static ImmutableArray<KeptChanges> ListKept(Session session, int failedStep)
    {
        var failed = session.Steps[failedStep - 1];
        var kept = new SortedDictionary<string, KeptChanges>(StringComparer.Ordinal);
        foreach (var step in session.Steps.Where(step => step.MayHaveActed))
        {
            var reports = step.Hosts.Values.Where(host => host.Health is not null).UnionBy(step.Rechecks, host => host.Host, StringComparer.Ordinal);
            foreach (var host in reports.Where(host => host.State != StepState.RolledBack))
            {
                if (host.Health!.KeepReason is { } reason && Applies(reason, failed.Hosts.GetValueOrDefault(host.Host)))
                    kept[host.Host] = new(host.Host, ListKeptSteps(session, host.Host, step.Number, failedStep), reason);
            }
        }

        return [.. kept.Values];
    }

    public static bool IsKept(ImmutableArray<KeptChanges> kept, int step, string host) =>
        kept.Any(changes => changes.Host == host && changes.Steps.Contains(step));

    /// <summary>Removes the steps that have no other changes than the kept ones.</summary>
    public static ImmutableArray<int> RemoveKept(Session session, ImmutableArray<int> steps, ImmutableArray<KeptChanges> kept) =>
        steps.RemoveAll(number => ListChangedHosts(session, number) is [_, ..] hosts && hosts.TrueForAll(host => IsKept(kept, number, host)));

    /// <summary>Returns whether the current rollback leaves the step's changes on any host.</summary>
    public static bool IsPartlyKept(Session session, int number) => session.Rollback is { Kept: { IsEmpty: false } kept }
        && ListChangedHosts(session, number).Exists(host => IsKept(kept, number, host));

    /// <summary>Returns clauses to append to the run's outcome, or an empty string.</summary>
    public static string FormatKept(ImmutableArray<KeptChanges> kept) => string.Concat(
        kept.GroupBy(changes => changes.Reason, changes => changes.Host)
            .Select(hosts => $"; the changes on {PauseMessages.FormatNameList([.. hosts])} stay, because {Describe(hosts.Key)}"));

    /// <summary>After a failed command or configuration test on the same host, only data is protected.</summary>
    private static bool Applies(KeepReason reason, HostProgress? atFailedStep) =>
        reason is KeepReason.NewImage or KeepReason.Unknown or KeepReason.Starting
        || atFailedStep is not { State: StepState.Failed, Health: null or { HasFailedCheck: false } };

    /// <summary>
    /// A later step can end what a kept one began, such as a stop or a maintenance page, and must then stay too. A host without a failure keeps
    /// everything. Hosts revert guarded steps by themselves.
    /// </summary>
    private static ImmutableArray<int> ListKeptSteps(Session session, string host, int release, int failedStep)
    {
        var steps = session.Plan.Steps.Take(failedStep)
            .Where(step => step is { Guard: null, Rollback: not null, Hosts.IsDefault: false } && step.Hosts.Any(other => other.Name == host))
            .Where(step => !GuardUnits.Contain(session.Plan.Steps, step.Number)).ToList();
        if (session.Steps[failedStep - 1].Hosts.GetValueOrDefault(host) is not { State: StepState.Failed })
            return [.. steps.Select(step => step.Number)];

        // Containers that fail later need the files of the kept release back.
        var needsFiles = session.Plan.Steps[failedStep - 1].HostChange is { HasContainers: true };
        var targets = steps.Where(step => step.Number <= release).SelectMany(ListTargets).ToHashSet(StringComparer.Ordinal);
        var related = steps.Where(step => step.Number < failedStep && (!step.Rollback!.Automatic || targets.Overlaps(ListTargets(step))));
        var last = related.Select(step => step.Number).Append(release).Max();
        return [.. steps.Select(step => step.Number).Where(number => number <= last)];

        IEnumerable<string> ListTargets(PlannedStep step) => (step.HostChange?.Items ?? [])
            .Where(item => item.Action == HostChangeItem.Service || (item.IsChangedPath && !needsFiles))
            .Select(item => item.Target);
    }

    private static List<string> ListChangedHosts(Session session, int number) =>
        [.. StepHostFold.ListChangedHosts(session.Plan.Steps[number - 1], session.Steps[number - 1])];

    private static List<HostProgress> ListFailedHosts(StepProgress step) => [.. step.Hosts.Values.Where(host => host.State == StepState.Failed)];

    private static bool HasOnlyFailedChecks(StepProgress step) => step is { State: StepState.Failed, Outcome: StepOutcome.Failed }
        && ListFailedHosts(step) is [_, ..] hosts && hosts.TrueForAll(host => host.Health is { HasFailedCheck: true });

    private static string Describe(KeepReason reason) => reason switch
    {
        KeepReason.NewImage => "a new image is running and may have migrated its data",
        KeepReason.Started => "a rollback would stop running services",
        KeepReason.NoRegression => "the services that ran before still work",
        KeepReason.Recovered => "the services are healthy now",
        KeepReason.Starting => "a container is still starting",
        _ => "the state of the containers is unknown",
    };
}
