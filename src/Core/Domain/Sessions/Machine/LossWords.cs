using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Status messages for a step whose worker was lost.</summary>
internal static class LossWords
{
    internal const string Step = "what became of it is unknown";

    internal const string Host = "the outcome on this host is unknown";

    internal const string Stopped = "the worker restarted and confirmed that the step has stopped; it may have partially run";

    /// <summary>Describes the outcome that a lost worker reported after reconnecting.</summary>
    internal static string Told(StepOutcome outcome) => "the worker was lost and " + outcome switch
    {
        StepOutcome.Succeeded => "later reported success",
        StepOutcome.Unknown => "its connection to the host dropped, so the outcome on the host is unknown",
        _ => "later reported failure",
    };

    /// <summary>Returns whether the detail is the given message, optionally followed by a semicolon and more text.</summary>
    internal static bool Says(string? detail, string words) =>
        detail == words || detail?.StartsWith(words + "; ", StringComparison.Ordinal) == true;

    internal static string OfStep(int number) => $"what became of step {number} is unknown";

    internal static string OfRollback(int number) => $"what became of the rollback of step {number} is unknown";
}
