using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Rules for rolling updates, which run a group of steps on one wave of hosts at a time (ADR 27). A host that fails a step is excluded from
/// the remaining steps, and the update stops when too many hosts have failed.
/// </summary>
internal static class Waves
{
    private static readonly ImmutableHashSet<string> None = ImmutableHashSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Returns the hosts that have failed any step in this step's group.</summary>
    public static ImmutableHashSet<string> Lost(Session session, PlannedStep step)
    {
        if (step.Wave is not { } wave) return None;
        var lost = None;
        foreach (var planned in Group(session, wave.Group))
            if (IsFailure(session, planned)) lost = lost.Union(FailedOn(planned, session.Steps[planned.Number - 1]));
        return lost;
    }

    /// <summary>Returns whether every host in the step's wave has failed.</summary>
    public static bool HasNoHost(Session session, PlannedStep step) => step.Wave is { } wave && Lost(session, step).IsSupersetOf(wave.Hosts);

    /// <summary>
    /// Returns whether the other hosts continue after a step has failed. A changed host key stops all hosts, because it may indicate an
    /// impersonated machine.
    /// </summary>
    public static bool GoOn(Session session, PlannedStep failed) =>
        failed.Wave is { } wave && Lost(session, failed).Count < wave.StopAfter
        && session.Steps[failed.Number - 1].Hosts.Values.All(h => h.Reason != StepReason.HostKeyChanged);

    /// <summary>
    /// Returns the first failed step of the group that ends just before step <paramref name="next"/>. Returns null if there is none, or if
    /// an operator has already resumed past the failure.
    /// </summary>
    public static PlannedStep? FailedBefore(Session session, int next)
    {
        if (next == 1 || session.ResumedAt == next || session.Plan.Steps[next - 2].Wave is not { } wave) return null;
        if (next <= session.Steps.Length && session.Plan.Steps[next - 1].Wave?.Group == wave.Group) return null;
        return Group(session, wave.Group).FirstOrDefault(s => IsFailure(session, s));
    }

    /// <summary>Returns whether pausing before the step would leave hosts partway through their group's steps.</summary>
    public static bool IsAmidHosts(Session session, int next) => session.Plan.RoundOf(next) is { } round && round.First < next;

    /// <summary>
    /// Returns the steps of the current or just finished group that have not succeeded on all hosts. A retry runs them on the remaining
    /// hosts.
    /// </summary>
    public static IEnumerable<int> Undone(Session session, int at)
    {
        var isBefore = at > 1 && session.Steps[at - 1].IsAhead;
        if (session.Plan.Steps[isBefore ? at - 2 : at - 1].Wave is not { } near) return [];
        return Group(session, near.Group).Where(s => IsFailure(session, s) || IsPartlyDone(s, session.Steps[s.Number - 1])).Select(s => s.Number);
    }

    private static IEnumerable<PlannedStep> Group(Session session, string group) => session.Plan.Steps.Where(s => s.Wave?.Group == group);

    private static bool IsFailure(Session session, PlannedStep step) =>
        session.Steps[step.Number - 1].State == StepState.Failed && step.OnFailure != OnFailure.Continue;

    private static bool IsPartlyDone(PlannedStep step, StepProgress progress) =>
        progress.State == StepState.Succeeded && ActsOnItsHosts(step)
        && step.Hosts.Any(h => progress.Hosts.GetValueOrDefault(h.Name) is not { State: StepState.Succeeded });

    /// <summary>
    /// Returns the hosts on which the step failed. If the step acts elsewhere, such as on a load balancer, or failed as a whole, returns
    /// all hosts of its wave.
    /// </summary>
    private static ImmutableArray<string> FailedOn(PlannedStep step, StepProgress progress)
    {
        var all = step.Wave!.Hosts;
        if (!ActsOnItsHosts(step)) return all;
        var failed = all.RemoveAll(h => progress.Hosts.GetValueOrDefault(h) is { State: StepState.Succeeded });
        return failed.IsEmpty ? all : failed;
    }

    private static bool ActsOnItsHosts(PlannedStep step) => !step.Hosts.IsDefaultOrEmpty && step.Hosts.All(h => step.Wave!.Hosts.Contains(h.Name));
}
