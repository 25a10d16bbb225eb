using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>
/// Lets a failure end the run as failed, in any environment, while the run cannot have changed anything. A step requests this with
/// <c>on_failure: fail</c>. Scheduled runs get it by default, because a paused run keeps its schedule from starting the next one.
/// </summary>
internal static class UnchangedRunRule
{
    /// <summary>Sets the failure action of the steps that run before the plan's first possible change.</summary>
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        bool ShouldFail((PlannedStep Planned, RunbookStep Step) s) =>
            s.Planned.OnFailure != OnFailure.Fail && (s.Step.OnFailure == OnFailure.Fail || (s.Step.OnFailure is null && request.IsScheduled));
        if (!steps.Exists(ShouldFail)) return;
        var unchangedCount = CountStepsBeforeFirstChange(request, steps);
        for (var i = 0; i < unchangedCount; i++)
        {
            if (ShouldFail(steps[i])) steps[i] = (steps[i].Planned with { OnFailure = OnFailure.Fail, RequiresRollback = false }, steps[i].Step);
        }
    }

    private static int CountStepsBeforeFirstChange(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        // A retry repeats the preview of a step that may have been partly applied, so a preview counts as part of its change.
        var previews = steps.Where(s => s.Planned.Omitted is null).Select(s => s.Planned.Preview?.PreviewStepId).OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
        var firstChange = steps.FindIndex(s => s.Planned.Omitted is null
            && ((s.Planned.StepId is { } id && previews.Contains(id))
                || StepEffectAnalyzer.CanMakeChanges(s.Planned, request.Profile, request.Policy)));
        if (firstChange < 0) return steps.Count;
        // The first steps of a loop run again after the changes for earlier items.
        if (steps[firstChange].Planned is { Loop: { } loop, Wave: null }) return loop.First - 1;
        // A group that tolerates failed hosts handles their failures after it has changed the other hosts.
        return steps[firstChange].Planned.Wave is null
            ? firstChange
            : steps.FindIndex(s => s.Step.Wave?.Key == steps[firstChange].Step.Wave!.Key);
    }
}
