using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The run's part in automatic previews and rollbacks on hosts (ADR 41).</summary>
internal static class HostChangeRules
{
    /// <summary>The creation time keeps apart the runs of installations that share a host.</summary>
    public static string GetRunKey(Session session) => FormattableString.Invariant($"{session.Id}-{session.CreatedAt.ToUnixTimeSeconds()}");

    public static bool IsRestoredOnHosts(PlannedStep step) => step is { HostChange: not null, Rollback.Automatic: true };

    /// <summary>Returns what the worker must know about the other steps, or null if the step saves nothing on hosts.</summary>
    public static HostChangeScope? CreateScope(Session session, PlannedStep step, bool isRollback)
    {
        if (step.HostChange is null)
            return null;
        var scope = new HostChangeScope(GetRunKey(session));
        var neighbors = FindChangesOnSameHosts(step, session.Plan.Steps).Select(other => other.Number);
        if (step.IsDryRun)
            return scope with { Steps = [.. neighbors.Where(number => number > step.Number && session.Steps[number - 1].IsAhead)] };
        if (!isRollback)
            return scope;
        var progress = session.Steps[step.Number - 1];
        return scope with
        {
            Steps = [.. neighbors.Intersect(session.Rollback!.Remaining).Where(number => IsRestoredOnHosts(session.Plan.Steps[number - 1]))],
            UnconfirmedHosts = [.. ListChangedHosts(step, progress).Where(host => !HasCertainlyStarted(progress, host))],
            CheckStep = FindCheckToRepeat(session, step)?.Number,
        };
    }

    /// <summary>Lists the hosts that may have changed. A retry forgets where earlier attempts failed, but the hosts remember.</summary>
    public static IEnumerable<string> ListChangedHosts(PlannedStep step, StepProgress progress) => step.Hosts.Select(host => host.Name)
        .Where(name => progress.Hosts.GetValueOrDefault(name) is var host
            && (host is { MayHaveActed: true } || (progress.ActedBefore && host is not { State: StepState.RolledBack })));

    public static bool HasCertainlyStarted(StepProgress progress, string host) =>
        progress.Hosts.GetValueOrDefault(host) is { Outcome: StepOutcome.Succeeded or StepOutcome.Failed };

    /// <summary>Returns the failed check that the step's rollback repeats. A check on the worker waits for the last automatic rollback.</summary>
    public static PlannedStep? FindCheckToRepeat(Session session, PlannedStep step)
    {
        var check = session.Plan.Steps.Skip(step.Number).LastOrDefault(
            later => later.IsRepeatableCheck && session.Steps[later.Number - 1] is { State: StepState.Failed, Outcome: StepOutcome.Failed });
        var isLast = session.Rollback?.Remaining.All(number => number == step.Number || !IsRestoredOnHosts(session.Plan.Steps[number - 1]));
        return check is { Hosts.IsDefaultOrEmpty: true } && isLast != true ? null : check;
    }

    /// <summary>
    /// A host restores all files of one user before it activates a service. Files that other users changed need their own login, so their steps
    /// move ahead of the service's.
    /// </summary>
    /// <param name="steps">The steps to roll back, newest first.</param>
    public static ImmutableArray<int> OrderFilesBeforeServices(SessionPlan plan, ImmutableArray<int> steps)
    {
        var changes = steps.Select(number => plan.Steps[number - 1]).Where(IsRestoredOnHosts).ToList();
        if (changes.DistinctBy(step => step.HostChange!.Account).Count() <= 1)
            return steps;
        return [.. steps.SelectMany(number => ListOtherUsersFiles(plan.Steps[number - 1]).Append(number)).Distinct()];

        IEnumerable<int> ListOtherUsersFiles(PlannedStep step) => !IsRestoredOnHosts(step) || !step.HostChange!.HasServices ? []
            : FindChangesOnSameHosts(step, changes).Where(other => !other.HostChange!.HasServices)
                .Where(other => other.HostChange!.Account != step.HostChange.Account).Select(other => other.Number);
    }

    private static IEnumerable<PlannedStep> FindChangesOnSameHosts(PlannedStep step, IEnumerable<PlannedStep> candidates)
    {
        var hosts = step.Hosts.Select(host => host.Name).ToHashSet(StringComparer.Ordinal);
        return candidates.Where(other => other is { HostChange: not null, IsDryRun: false } && other.Hosts.Any(host => hosts.Contains(host.Name)));
    }
}
