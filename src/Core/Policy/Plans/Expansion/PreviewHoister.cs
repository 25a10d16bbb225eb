using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Policy.Plans.Expansion;

/// <summary>
/// Moves automatic previews ahead of a run's first change, so that one approval can show all of them. A preview stays in place if an
/// earlier step could change its result, because its step would then refuse to run.
/// </summary>
internal static class PreviewHoister
{
    public static Runbook HoistPreviews(Runbook runbook, IReadOnlyDictionary<string, string> inputs)
    {
        if (runbook.Steps.All(step => step.Preview is null))
            return runbook;
        var start = new List<RunbookStep>();
        var rest = new List<RunbookStep>();
        var scope = new PreviewScope(runbook, inputs);
        foreach (var step in runbook.Steps)
        {
            if (step.IsDryRun)
            {
                (rest.Count == 0 || CanRunEarly(step, scope) ? start : rest).Add(step);
            }
            else if (rest.Count == 0 && scope.Analyze(step) is { } facts && facts.Commands.All(PreviewScope.IsRead))
            {
                start.Add(step);
            }
            else
            {
                rest.Add(step);
                scope.Add(step);
            }
        }

        return runbook with { Steps = [.. start, .. rest] };
    }

    private static bool CanRunEarly(RunbookStep preview, PreviewScope scope) =>
        preview.Undo is not null || (preview.When is null && TargetKinds.Find<IPreviewRules>(preview)?.CanRunEarly(preview, scope) == true);
}
