using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Gives an ad hoc change an hour if a person is there to stop it, because killing a change halfway does more harm than waiting.</summary>
internal static class AttendedTimeoutRule
{
    private const int TimeoutSeconds = 3600;

    public static void Apply(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        for (var i = 0; i < steps.Count; i++)
        {
            var (planned, step) = steps[i];
            // A guard reverts only after its command has ended, so a longer limit would prolong a lockout.
            if (!step.CanExtendTimeout || planned.Guard is not null)
                continue;
            if (StepEffectAnalyzer.Describe(planned, PreviewCoverage.None).Action != EffectAction.Change)
                continue;
            var seconds = Math.Min(TimeoutSeconds, TargetKinds.DescribeAccess(planned).MaxSeconds);
            var rollback = planned.Rollback is { Automatic: false } written ? written with { TimeoutSeconds = seconds } : planned.Rollback;
            steps[i] = (planned with { TimeoutSeconds = seconds, Rollback = rollback }, step);
        }
    }
}
