using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What is said of a step whose worker was lost, until that worker tells how it ended.</summary>
internal static class LossWords
{
    internal const string Step = "what became of it is unknown";

    internal const string Host = "the outcome on this host is unknown";

    internal const string Stopped = "the worker restarted and confirmed that the step has stopped; it may have partially run";

    /// <summary>What the worker said when it was back.</summary>
    internal static string Told(StepOutcome outcome) => "the worker was lost and " + outcome switch
    {
        StepOutcome.Succeeded => "later reported success",
        StepOutcome.Unknown => "its connection to the host dropped, so the outcome on the host is unknown",
        _ => "later reported failure",
    };

    /// <summary>Whether a text is one of these, with or without what follows it.</summary>
    internal static bool Says(string? detail, string words) =>
        detail == words || detail?.StartsWith(words + "; ", StringComparison.Ordinal) == true;

    internal static string OfStep(int number) => $"what became of step {number} is unknown";

    internal static string OfRollback(int number) => $"what became of the rollback of step {number} is unknown";
}
