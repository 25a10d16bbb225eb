using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Summarizes a finished rollback: which steps were rolled back, which changes remain, and which outcomes are unknown.</summary>
internal static class RollbackWords
{
    internal static string Of(Session session)
    {
        var stay = Numbers(session, s => s.MayHaveActed && s.Outcome != StepOutcome.Unknown);
        var open = Numbers(session, s => s.Outcome == StepOutcome.Unknown);
        return $"rolled back {Numbers(session, s => s.State == StepState.RolledBack)}"
            + (stay is null ? "" : $"; changes made by {stay} remain")
            + (open is null ? "" : $"; the effects of {open} are unknown");
    }

    private static string? Numbers(Session session, Func<StepProgress, bool> which)
    {
        var numbers = session.Steps.Where(which).Select(s => s.Number).ToArray();
        return numbers.Length == 0 ? null : StepWords.Of(numbers);
    }
}
