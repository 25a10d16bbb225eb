using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Steps that are done for some hosts, then for the next ones (ADR 27): a host on which one of them failed is left out of the others, until too
/// many have.
/// </summary>
internal static class Waves
{
    private static readonly ImmutableHashSet<string> None = ImmutableHashSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Hosts that failed in the step's group.</summary>
    public static ImmutableHashSet<string> Lost(Session session, PlannedStep step)
    {
        if (step.Wave is not { } wave) return None;
        var lost = None;
        foreach (var planned in Group(session, wave.Group))
            if (IsFailure(session, planned)) lost = lost.Union(FailedOn(planned, session.Steps[planned.Number - 1]));
        return lost;
    }

    /// <summary>Whether all hosts failed that the step is done for.</summary>
    public static bool HasNoHost(Session session, PlannedStep step) => step.Wave is { } wave && Lost(session, step).IsSupersetOf(wave.Hosts);

    /// <summary>Whether the others go on after a step has failed. Behind another host key anything may listen, so that stops them all.</summary>
    public static bool GoOn(Session session, PlannedStep failed) =>
        failed.Wave is { } wave && Lost(session, failed).Count < wave.StopAfter
        && session.Steps[failed.Number - 1].Hosts.Values.All(h => h.Reason != StepReason.HostKeyChanged);

    /// <summary>
    /// The first step that failed in a group that is over just now, when nobody has gone on without its hosts yet; null when there is none.
    /// </summary>
    /// <param name="next">The step that comes next.</param>
    public static PlannedStep? FailedBefore(Session session, int next)
    {
        if (next == 1 || session.ResumedAt == next || session.Plan.Steps[next - 2].Wave is not { } wave) return null;
        if (next <= session.Steps.Length && session.Plan.Steps[next - 1].Wave?.Group == wave.Group) return null;
        return Group(session, wave.Group).FirstOrDefault(s => IsFailure(session, s));
    }

    /// <summary>Whether a pause before a step would leave hosts half done.</summary>
    public static bool IsAmidHosts(Session session, int next) => session.Plan.RoundOf(next) is { } round && round.First < next;

    /// <summary>Steps that have not been done for all hosts of the group that a run stands in or has just left: a retry does them there.</summary>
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

    /// <summary>A step that acts elsewhere, such as at the balancer, or that failed as a whole, failed for all that it was done for.</summary>
    private static ImmutableArray<string> FailedOn(PlannedStep step, StepProgress progress)
    {
        var all = step.Wave!.Hosts;
        if (!ActsOnItsHosts(step)) return all;
        var failed = all.RemoveAll(h => progress.Hosts.GetValueOrDefault(h) is { State: StepState.Succeeded });
        return failed.IsEmpty ? all : failed;
    }

    private static bool ActsOnItsHosts(PlannedStep step) => !step.Hosts.IsDefaultOrEmpty && step.Hosts.All(h => step.Wave!.Hosts.Contains(h.Name));
}
