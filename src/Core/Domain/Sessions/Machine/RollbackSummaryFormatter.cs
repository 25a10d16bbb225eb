using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Summarizes a finished rollback: which steps were rolled back, which changes remain, and which outcomes are unknown.</summary>
internal static class RollbackSummaryFormatter
{
    internal static string FormatSummary(SessionTurn turn)
    {
        var session = turn.Session;
        var remaining = FormatMatchingSteps(
            session, s => s.MayHaveActed && s.Outcome != StepOutcome.Unknown && RunChangeAnalyzer.CanMakeChanges(turn, s.Number));
        var unknown = FormatMatchingSteps(session, s => s.Outcome == StepOutcome.Unknown && RunChangeAnalyzer.CanMakeChanges(turn, s.Number));
        var services = FormatMatchingSteps(session, s => s.State == StepState.RolledBack
            && session.Plan.Steps[s.Number - 1] is { HostChange.HasServices: true, Rollback.Automatic: true });
        var partial = FormatMatchingSteps(session, s => s.State == StepState.RolledBack
            && session.Plan.Steps[s.Number - 1] is { HostChange.IsPartial: true, Rollback.Automatic: true });
        var checks = session.Steps.Where(s => s.State == StepState.RolledBack).Select(s => s.RepeatedCheckResult).OfType<string>().Distinct();
        return $"rolled back {FormatMatchingSteps(session, s => s.State == StepState.RolledBack)}"
            + (services is null ? "" : $" (service state restored for {services})")
            + (partial is null ? "" : $"; only the listed files of {partial} were restored")
            + string.Concat(checks.Select(result => $"; {result}"))
            + (remaining is null ? "" : $"; changes made by {remaining} remain")
            + (unknown is null ? "" : $"; the effects of {unknown} are unknown");
    }

    private static string? FormatMatchingSteps(Session session, Func<StepProgress, bool> predicate)
    {
        var numbers = session.Steps.Where(predicate).Select(s => s.Number).ToArray();
        return numbers.Length == 0 ? null : StepNumberFormatter.FormatStepNumbers(numbers);
    }
}
