using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Keeps the reads after an ad hoc run's last change from starting an unrequested rollback.</summary>
internal static class TrailingReadRule
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (!request.Intent.ToleratesFailedReads || steps.Exists(entry => entry.Step.Rollback is { IsDefault: false }))
            return;
        var lastChange = steps.FindLast(entry => entry.Planned is { IsChange: true, IsRepeatableCheck: false }).Planned;
        if (lastChange is null)
            return;
        var items = steps.SelectMany(entry => entry.Planned.HostChange?.Items ?? []).Distinct().ToList();
        for (var i = 0; i < steps.Count; i++)
        {
            var (step, source) = steps[i];
            if (step.LineNumber == lastChange.LineNumber)
                steps[i] = (HostChangeSteps.KeepAfterFailedRead(step), source);
            var isTrailing = step.LineNumber > lastChange.LineNumber;
            if (isTrailing && step.OnFailure == OnFailure.Rollback && TrailingReadAnalyzer.IsPlainRead(step.Command, items))
                steps[i] = (step with { OnFailure = OnFailure.Fail }, source);
        }
    }
}
