using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Keeps the reads after an ad hoc run's last change from starting an unrequested rollback.</summary>
internal static class TrailingReadRule
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (request.Runbook.RunbookId != AdHocCommand.RunbookId || steps.Exists(entry => entry.Step.Rollback is { IsDefault: false }))
            return;
        var lastChange = steps.FindLast(entry => entry.Planned is { IsChange: true, IsRepeatableCheck: false }).Planned;
        if (lastChange is null)
            return;
        var items = steps.SelectMany(entry => entry.Planned.HostChange?.Items ?? []).Distinct().ToList();
        for (var i = 0; i < steps.Count; i++)
        {
            var (step, source) = steps[i];
            if (step.LineNumber == lastChange.LineNumber && request.HasTenthFormat && EndsWithRead(step))
                steps[i] = (step with { HostChange = step.HostChange! with { IsKeptAfterFailedRead = true } }, source);
            var isTrailing = step.LineNumber > lastChange.LineNumber;
            if (isTrailing && step.OnFailure == OnFailure.Rollback && TrailingReadAnalyzer.IsPlainRead(step.Command, items))
                steps[i] = (step with { OnFailure = OnFailure.Fail }, source);
        }
    }

    private static bool EndsWithRead(PlannedStep step) =>
        step is { Rollback.Automatic: true, HostChange: { } change } && step.Command.Edit is null
        && TrailingReadAnalyzer.HasTrailingRead(StepShellState.GetCommandWithState(step, isRollback: false), change.Items);
}
