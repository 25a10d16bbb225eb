using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Rules for rolling updates, which run a group of steps on one wave of hosts at a time (ADR 27). A host that fails a step is excluded from
/// the remaining steps, and the update stops when too many hosts have failed.
/// </summary>
internal static class WaveRules
{
    private static readonly ImmutableHashSet<string> NoHosts = ImmutableHashSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Returns the hosts that have failed any step in this step's group, and that it therefore leaves out.</summary>
    public static ImmutableHashSet<string> GetFailedHosts(Session session, PlannedStep step)
    {
        if (step is not { Wave: { } wave, IsCleanup: false })
            return NoHosts;
        var failedHosts = NoHosts;
        foreach (var planned in GetGroupSteps(session, wave.Group))
            if (IsBlockingFailure(session, planned))
                failedHosts = failedHosts.Union(GetHostsFailedByStep(planned, session.Steps[planned.Number - 1]));
        return failedHosts;
    }

    /// <summary>Returns whether every host in the step's wave has failed.</summary>
    public static bool HaveAllHostsFailed(Session session, PlannedStep step) =>
        step.Wave is { } wave && GetFailedHosts(session, step).IsSupersetOf(wave.Hosts);

    /// <summary>
    /// Returns whether the other hosts continue after a step has failed. A changed host key stops all hosts, because it may indicate an
    /// impersonated machine.
    /// </summary>
    public static bool CanContinueAfterFailure(Session session, PlannedStep failedStep) =>
        failedStep.Wave is { } wave && GetFailedHosts(session, failedStep).Count < wave.StopAfter
        && session.Steps[failedStep.Number - 1].Hosts.Values.All(h => h.Reason != StepReason.HostKeyChanged);

    /// <summary>
    /// Returns the first failed step of the group that ends just before step <paramref name="nextStep"/>. Returns null if there is none, or if
    /// an operator has already resumed past the failure.
    /// </summary>
    public static PlannedStep? FindFailureInFinishedGroup(Session session, int nextStep)
    {
        if (nextStep == 1 || session.ResumedAt == nextStep || session.Plan.Steps[nextStep - 2].Wave is not { } wave)
            return null;
        if (nextStep <= session.Steps.Length && session.Plan.Steps[nextStep - 1].Wave?.Group == wave.Group) return null;
        return GetGroupSteps(session, wave.Group).FirstOrDefault(s => IsBlockingFailure(session, s));
    }

    /// <summary>Returns whether pausing before the step would leave hosts partway through their group's steps.</summary>
    public static bool IsInMiddleOfRound(Session session, int nextStep) =>
        session.Plan.FindRoundForStep(nextStep) is { } round && round.First < nextStep;

    /// <summary>
    /// Returns the steps of the current or just finished group that have not succeeded on all hosts. A retry runs them on the remaining
    /// hosts.
    /// </summary>
    public static IEnumerable<int> GetIncompleteSteps(Session session, int stepNumber)
    {
        var isPending = stepNumber > 1 && session.Steps[stepNumber - 1].IsAhead;
        if (session.Plan.Steps[isPending ? stepNumber - 2 : stepNumber - 1].Wave is not { } wave)
            return [];
        return GetGroupSteps(session, wave.Group).Where(s => IsBlockingFailure(session, s) || IsPartlyDone(s, session.Steps[s.Number - 1]))
            .Select(s => s.Number);
    }

    private static IEnumerable<PlannedStep> GetGroupSteps(Session session, string group) => session.Plan.Steps.Where(s => s.Wave?.Group == group);

    private static bool IsBlockingFailure(Session session, PlannedStep step) =>
        session.Steps[step.Number - 1].State == StepState.Failed && step.OnFailure != OnFailure.Continue;

    private static bool IsPartlyDone(PlannedStep step, StepProgress progress) =>
        progress.State == StepState.Succeeded && RunsOnWaveHosts(step)
        && step.Hosts.Any(h => !StepHostFold.IsDone(progress.Hosts.GetValueOrDefault(h.Name)));

    /// <summary>
    /// Returns the hosts on which the step failed. If the step acts elsewhere, such as on a load balancer, or failed as a whole, returns
    /// all hosts of its wave.
    /// </summary>
    private static ImmutableArray<string> GetHostsFailedByStep(PlannedStep step, StepProgress progress)
    {
        var all = step.Wave!.Hosts;
        if (!RunsOnWaveHosts(step)) return all;
        var failed = all.RemoveAll(h => StepHostFold.IsDone(progress.Hosts.GetValueOrDefault(h)));
        return failed.IsEmpty ? all : failed;
    }

    private static bool RunsOnWaveHosts(PlannedStep step) => !step.Hosts.IsDefaultOrEmpty && step.Hosts.All(h => step.Wave!.Hosts.Contains(h.Name));
}
