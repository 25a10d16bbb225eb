using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Status messages for a step whose worker was lost.</summary>
internal static class WorkerLossMessages
{
    internal const string StepOutcomeUnknown = "what became of it is unknown";

    internal const string HostOutcomeUnknown = "the outcome on this host is unknown";

    internal const string StoppedAfterRestart = "the worker restarted and confirmed that the step has stopped; it may have partially run";

    /// <summary>Describes the outcome that a lost worker reported after reconnecting.</summary>
    internal static string FormatLateOutcome(StepOutcome outcome) => "the worker was lost and " + outcome switch
    {
        StepOutcome.Succeeded => "later reported success",
        StepOutcome.Unknown => "its connection to the host dropped, so the outcome on the host is unknown",
        _ => "later reported failure",
    };

    /// <summary>Returns the run's detail with a late outcome. A stored detail names the step by its number or its label.</summary>
    internal static string? ReplaceUnknownOutcome(Session session, int number, string outcome)
    {
        foreach (var step in new[] { $"step {number}", session.Labels.Mention(number) })
        {
            if (PhraseFallback.StartsWithMessage(session.Detail, FormatUnknownStepOutcome(step)))
                return $"{step}: {outcome}";
            if (PhraseFallback.StartsWithMessage(session.Detail, FormatUnknownRollbackOutcome(step)))
                return $"the rollback of {step}: {outcome}";
        }

        return session.Detail;
    }

    internal static string FormatUnknownStepOutcome(string step) => $"what became of {step} is unknown";

    internal static string FormatUnknownRollbackOutcome(string step) => $"what became of the rollback of {step} is unknown";
}
