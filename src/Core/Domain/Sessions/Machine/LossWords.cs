using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What is said of a step whose worker was lost, until that worker tells how it ended.</summary>
internal static class LossWords
{
    internal const string Step = "what became of it is unknown";

    internal const string Host = "whether it did its work there is unknown";

    internal const string Stopped = "its worker restarted and confirmed that it has stopped; how far it got is unknown";

    /// <summary>What the worker said when it was back.</summary>
    internal static string Told(StepOutcome outcome) => "its worker was lost, and " + outcome switch
    {
        StepOutcome.Succeeded => "said later that it succeeded",
        StepOutcome.Unknown => "with it the connection to the host: whether it did its work there is unknown",
        _ => "said later that it failed",
    };

    /// <summary>Whether a text is one of these, with or without what follows it.</summary>
    internal static bool Says(string? detail, string words) =>
        detail == words || detail?.StartsWith(words + "; ", StringComparison.Ordinal) == true;

    internal static string OfStep(int number) => $"what became of step {number} is unknown";

    internal static string OfRollback(int number) => $"what became of the rollback of step {number} is unknown";
}
