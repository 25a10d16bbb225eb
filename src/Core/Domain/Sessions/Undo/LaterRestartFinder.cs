using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>
/// Finds the restarts and reloads that may have made a change live, and that its undo would not perform otherwise. Cavra cannot tell which files a
/// service reads, so every later one in the ticket counts, unless the change's own run says which service it is for.
/// </summary>
internal static class LaterRestartFinder
{
    /// <param name="runs">The runs of the changes' tickets. An undone restart counts too, because its undo restarted with the new files.</param>
    public static List<LaterRestart> Find(List<RunChange> undone, IEnumerable<Session> runs)
    {
        var undoneSet = undone.ToHashSet();
        var filesByHost = undone.Where(change => ActivationRules.RestoresContent(change.Step))
            .SelectMany(change => change.Hosts.OfType<string>().Select(host => (host, change))).ToLookup(pair => pair.host, pair => pair.change);
        var found = new List<LaterRestart>();
        foreach (var restarts in runs.SelectMany(ListRestarts).OrderBy(restart => restart.Source.StartedAt).GroupBy(restart => restart.Host))
        {
            found.AddRange(restarts.Where(restart => !IsCovered(restart, undoneSet))
                .Where(restart => filesByHost[restart.Host].Any(change => MayHaveActivated(restart, change, restarts))));
        }

        return found;
    }

    private static bool IsCovered(LaterRestart restart, HashSet<RunChange> undone) =>
        undone.TryGetValue(restart.Source, out var change) && change.Hosts.Contains(restart.Host)
        && (!change.IsWritten || restart.Operation.Name == "start" || ActivationRules.IsWrittenActivation(change.Step));

    private static bool MayHaveActivated(LaterRestart restart, RunChange change, IEnumerable<LaterRestart> onHost)
    {
        if (!restart.Source.FollowsInJob(change))
            return false;
        if (restart.Source.Run.Id == change.Run.Id)
            return true;
        var own = onHost.Where(other => other.Source.Run.Id == change.Run.Id && other.Source.Step.Number >= change.Step.Number).ToList();
        return own.Count == 0 || own.Exists(other => other.Item.Target == restart.Item.Target);
    }

    private static IEnumerable<LaterRestart> ListRestarts(Session run) =>
        from step in run.Plan.Steps
        where run.Steps[step.Number - 1] is { Dispatched: true, Hosts.IsEmpty: false } && UndoableChangeFinder.IsChange(step)
        let effects = HostCommandAnalyzer.Analyze(step, step.Command)
        // LaterReloadFinder repeats such a step as it is.
        where !effects.OnlyRunsReloads || !ReloadDetector.IsRepeatable(step)
        from operation in effects.Operations.Concat(ListDeployments(step))
        where operation is { Kind: HostOperationKind.Service, Name: "start" or "restart" or "reload" or HostChangeItem.Run }
        from host in run.Steps[step.Number - 1].Hosts.Values
        where host.MayHaveActed || host.State == StepState.RolledBack
        let restart = new LaterRestart(new(run, step, [host.Host]), host.Host, operation)
        where !HostPaths.IsProtected(restart.Item)
        select restart;

    private static IEnumerable<HostOperation> ListDeployments(PlannedStep step) =>
        from item in step.HostChange?.Items ?? []
        where ContainerItems.IsDeployment(item)
        select new HostOperation(HostOperationKind.Service, item.Target) { Name = item.Name, Source = "up", Account = step.HostChange!.Account };
}

/// <summary>A start, restart or reload on one host.</summary>
internal sealed record LaterRestart(RunChange Source, string Host, HostOperation Operation)
{
    /// <summary>The action that repeats it.</summary>
    public HostChangeItem Item => Operation.IsReloadCommand ? new(HostChangeItem.Service, Operation.Target, HostChangeItem.Run) : new(
        HostChangeItem.Service,
        Operation.Target.EndsWith(".service", StringComparison.Ordinal) ? Path.GetFileNameWithoutExtension(Operation.Target) : Operation.Target,
        Operation.Name == "reload" ? "reload" : "restart",
        Operation.Source);
}
