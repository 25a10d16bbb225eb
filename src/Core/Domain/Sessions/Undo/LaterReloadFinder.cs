using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>
/// Finds the ticket's own commands that may have made a change live, such as <c>supervisorctl update</c>, so that the undo runs them again.
/// <see cref="LaterRestartFinder"/> covers the services that a host can restart by itself.
/// </summary>
internal static class LaterReloadFinder
{
    /// <summary>Returns the reloads, newest first, each with its command as its rollback.</summary>
    public static List<RunChange> Find(List<RunChange> undone, IEnumerable<Session> runs)
    {
        var restored = undone.FindAll(change => ActivationRules.RestoresContent(change.Step));
        var reloads = new List<RunChange>();
        foreach (var reload in runs.SelectMany(ListReloads).Except(undone).OrderByDescending(reload => reload.Position))
        {
            var applied = restored.FindAll(change => MayHaveApplied(reload, change));
            var hosts = reload.Hosts.Where(host => applied.Exists(change => host is null || change.Hosts.Contains(host)))
                .Where(host => HasSucceeded(reload, host) || !reloads.Exists(newer => newer.Hosts.Contains(host))).ToImmutableArray();
            if (!hosts.IsEmpty)
                reloads.Add(reload with { Hosts = hosts });
        }

        return reloads;
    }

    /// <summary>Keeps only the newest use of a command on each target.</summary>
    public static IEnumerable<RunChange> RemoveDuplicates(List<RunChange> reloads)
    {
        foreach (var same in reloads.GroupBy(reload => (reload.Step.Command, reload.Step.Become, reload.Step.WorkingDirectory)))
        {
            var places = new HashSet<string>(StringComparer.Ordinal);
            foreach (var reload in same)
            {
                var hosts = reload.Hosts.Where(host => places.Add(host ?? reload.Places.First())).ToImmutableArray();
                if (!hosts.IsEmpty)
                    yield return reload with { Hosts = hosts };
            }
        }
    }

    private static bool MayHaveApplied(RunChange reload, RunChange change)
    {
        if (!reload.FollowsInJob(change) || !reload.MayRead(change) || reload.Run.Plan.Environment != change.Run.Plan.Environment)
            return false;

        // Restored rows take effect without a reload.
        if (!change.IsWritten && SqlStepRules.IsSql(change.Step))
            return false;
        var hasOwnFiles = reload.Run.Plan.Steps.Take(reload.Step.Number - 1).Any(ActivationRules.RestoresContent);
        var hasOwnReload = change.Run.Plan.Steps.Skip(change.Step.Number).Any(ReloadDetector.IsRestartOrReload);
        return reload.Run.Id == change.Run.Id || !hasOwnFiles || !hasOwnReload;
    }

    /// <summary>A failed reload that another one follows was probably mistyped. Otherwise, the restored files may be what it lacked.</summary>
    private static bool HasSucceeded(RunChange reload, string? host) =>
        (host is null ? reload.Progress.Outcome : reload.Progress.Hosts[host].Outcome) == StepOutcome.Succeeded;

    private static IEnumerable<RunChange> ListReloads(Session run) =>
        from step in run.Plan.Steps
        let progress = run.Steps[step.Number - 1]
        where (progress.MayHaveActed || progress.State == StepState.RolledBack) && IsReload(step)
        let repeated = step with { Rollback = new(step.Command, step.TimeoutSeconds, []) { Become = step.Become }, HostChange = null }
        where WrittenRollbackBuilder.FindProblem(repeated) is null
        select new RunChange(run, repeated, ListHosts(step, progress)) { IsRepeated = true };

    private static bool IsReload(PlannedStep step)
    {
        if (step is { RollbackOf.Steps.IsEmpty: true } or { Database.CanWrite: false })
            return false;
        if (!ReloadDetector.IsRepeatable(step))
            return ActivationRules.IsOwnRollback(step) && !ReloadDetector.IsRestartOrReload(step) && !StepEffectAnalyzer.HasEmptyRollback(step);
        return step.Hosts.IsDefaultOrEmpty
            || HostCommandAnalyzer.Analyze(step, step.Command) is not { Problem: null, Operations.IsEmpty: false, OnlyRunsReloads: false };
    }

    private static ImmutableArray<string?> ListHosts(PlannedStep step, StepProgress progress) => RunChange.ToHosts(
        step, step.HostNames.Where(name => progress.Hosts.GetValueOrDefault(name) is { MayHaveActed: true } or { State: StepState.RolledBack }));
}
