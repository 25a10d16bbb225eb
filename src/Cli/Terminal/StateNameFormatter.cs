namespace Cavra.Actors.Cli.Terminal;

/// <summary>Converts API state values to the names that the console displays, in lowercase. JSON output keeps the API values.</summary>
internal static class StateNameFormatter
{
    /// <summary>The state of a paused run that is waiting for an answer to a manual step.</summary>
    internal const string NeedsAnswer = "paused (needs answer)";

    internal static string FormatSessionState(string state) => state switch
    {
        "executing" => "running",
        "rollback" => "rolling back",
        _ => state.Replace('_', ' '),
    };

    internal static string FormatStepState(string state) => state switch
    {
        "awaiting_approval" => "waiting for approval",
        "approved" => "ready",
        _ => state.Replace('_', ' '),
    };

    internal static string FormatWorkerState(string state) => state switch
    {
        "executing" => "busy",
        "errored" => "error",
        _ => state,
    };
}
