using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Plans the ad hoc reads that follow a log. They never end by themselves, so they start on all hosts at once.</summary>
internal static class FollowRule
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (!request.Intent.FollowsLogs)
            return;
        var lastChange = steps.FindLastIndex(entry => entry.Planned is not { IsProvenReadOnly: true, Rollback: null, Locks.IsDefaultOrEmpty: true });
        var hasReleasedLocks = false;
        for (var index = lastChange + 1; index < steps.Count; index++)
        {
            var (read, source) = steps[index];
            if (read.Database is null && FollowDetector.IsFollow(read.Command.ToString()))
                read = StartOnAllHosts(read) with { IsFollow = lastChange >= 0 };
            hasReleasedLocks |= read.IsFollow;
            steps[index] = (hasReleasedLocks ? read with { OnFailure = OnFailure.Fail } : read, source);
        }
    }

    private static PlannedStep StartOnAllHosts(PlannedStep step) =>
        step.Rollout is { } rollout ? step with { Rollout = rollout with { AtOnce = step.Hosts.Length, StopAfter = step.Hosts.Length } } : step;
}
