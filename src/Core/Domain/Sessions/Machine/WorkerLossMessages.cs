using Cavra.Actors.Sessions;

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

    internal static string FormatUnknownStepOutcome(int number) => $"what became of step {number} is unknown";

    internal static string FormatUnknownRollbackOutcome(int number) => $"what became of the rollback of step {number} is unknown";
}
