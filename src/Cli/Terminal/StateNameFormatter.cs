namespace Cavra.Actors.Cli.Terminal;

/// <summary>Converts API state values to the names that the console displays, in lowercase. JSON output keeps the API values.</summary>
internal static class StateNameFormatter
{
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
