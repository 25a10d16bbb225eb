using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The part of a standing approval that a failed or reversed run suspends.</summary>
/// <param name="Hosts">The hosts to suspend.</param>
/// <param name="HasOtherTargets">Whether the change also concerns a worker, database or cluster.</param>
/// <param name="HasSeveralHosts">Whether the run was planned for several hosts.</param>
public sealed record GrantSuspension(string Reason, ImmutableArray<string> Hosts, bool HasOtherTargets, bool HasSeveralHosts)
{
    public static GrantSuspension ForUndo(SessionId run, SessionPlan undo)
    {
        var hosts = GrantedHosts.ListHosts(undo.Steps);
        return new($"An undo of run {run} was requested.", hosts, undo.Steps.Any(step => step.Hosts.IsDefaultOrEmpty), hosts.Length > 1);
    }

    /// <summary>Returns the suspended grant, or null if nothing changes.</summary>
    public Grant? Apply(Grant grant, DateTimeOffset now)
    {
        if (!grant.IsInForce(now)) return null;
        var bounds = grant.Scope.Runs!.Bounds;
        if (bounds is null || HasOtherTargets || (bounds.IsRollout && HasSeveralHosts && !Hosts.IsEmpty))
            return grant with { Stop = new(GrantState.Suspended, Reason, now) { CanResume = bounds is not null } };
        var added = Hosts.Where(host => grant.FindSuspension(host) is null).Select(host => new SuspendedHost(host, Reason, now)).ToList();
        return added.Count == 0 ? null : grant with { SuspendedHosts = [.. grant.SuspendedHosts.AsSpan(), .. added] };
    }

    /// <summary>Returns what a turn suspends, or null. A failure that names none of the changed hosts concerns them all.</summary>
    internal static GrantSuspension? Find(Session before, Session after, IReadOnlyList<SessionEvent> events)
    {
        if (StandingGrantRules.DescribeSetback(before, after, events) is not { } reason) return null;
        var changes = after.Plan.Steps.Where(step => step.IsChange && HasRun(after.Steps[step.Number - 1]));
        var changed = changes.SelectMany(step => ListReachedHosts(step, after.Steps[step.Number - 1])).Distinct(StringComparer.Ordinal).ToList();
        var failures = StandingGrantRules.ListFailures(after).Where(step => step.Outcome != StepOutcome.Succeeded).ToList();
        var failed = failures.SelectMany(step => step.Hosts.Values).Where(host => host.Reason is not null)
            .Concat(after.Steps.SelectMany(step => step.Hosts.Values).Where(host => host.RollbackFailed))
            .Select(host => host.Host).Intersect(changed, StringComparer.Ordinal).ToList();
        if (failed.Count == 0 && failures.Count > 0 && failures.TrueForAll(StandingGrantRules.IsOnlyUnreachable)) return null;
        var hasOtherTargets = failed.Count == 0 && changes.Any(step => step.Hosts.IsDefaultOrEmpty);
        return new(reason, [.. failed.Count > 0 ? failed : changed], hasOtherTargets, GrantedHosts.ListHosts(after.Plan.Steps).Length > 1);
    }

    private static bool HasRun(StepProgress step) => step.ActedBefore || step is { Dispatched: true, Outcome: not (null or StepOutcome.NotRun) };

    private static IEnumerable<string> ListReachedHosts(PlannedStep planned, StepProgress step)
    {
        var reached = step.Hosts.Values.Where(host => host.MayHaveActed || host.Outcome is not (null or StepOutcome.NotRun));
        return step is { Hosts.IsEmpty: true, HostsChangedBefore.IsEmpty: true }
            ? GrantedHosts.ListHosts([planned])
            : reached.Select(host => host.Host).Concat(step.HostsChangedBefore);
    }
}
