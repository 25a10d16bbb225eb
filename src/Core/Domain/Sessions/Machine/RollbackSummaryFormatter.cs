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
        return $"rolled back {FormatMatchingSteps(session, s => s.State == StepState.RolledBack)}"
            + (remaining is null ? "" : $"; changes made by {remaining} remain")
            + (unknown is null ? "" : $"; the effects of {unknown} are unknown");
    }

    private static string? FormatMatchingSteps(Session session, Func<StepProgress, bool> predicate)
    {
        var numbers = session.Steps.Where(predicate).Select(s => s.Number).ToArray();
        return numbers.Length == 0 ? null : StepNumberFormatter.FormatStepNumbers(numbers);
    }
}
