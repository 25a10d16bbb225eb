using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>An inspection that repeats an approved preview before or after a stop (ADR 47).</summary>
/// <param name="WaitingStep">The step that runs next.</param>
/// <param name="WaitingAttempt">The attempt of that step.</param>
/// <param name="PreviewAttempt">The attempt of the repeated preview. A new preview makes the recheck obsolete.</param>
internal sealed record RecheckProgress(RecheckKind Kind, int WaitingStep, int WaitingAttempt, int PreviewAttempt, StepProgress Progress)
{
    /// <summary>The last successful inspection after a stop. The step is held to its digests.</summary>
    public StepProgress? Accepted { get; init; }
}
