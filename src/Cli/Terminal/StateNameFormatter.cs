using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Converts API state values to the names that the console displays, in lowercase. JSON output keeps the API values.</summary>
internal static class StateNameFormatter
{
    /// <summary>The state of a paused run that is waiting for an answer to a manual step.</summary>
    internal const string NeedsAnswer = "paused (needs answer)";

    /// <summary>Formats a run's state. A lock wait and a rollback without a failed step have their own names.</summary>
    internal static string FormatRunState(JsonElement run) => run.GetText("state") switch
    {
        "executing" or "queued" when run.GetText("detail").StartsWith(LockWaitDetail.Prefix, StringComparison.Ordinal) =>
            FormatSessionState(run.GetText("state")) + " (blocked)",
        "failed" when run.GetText("reason") == "rolled_back" && HasNoFailedStep(run) => "rolled back",
        var state => FormatSessionState(state),
    };

    /// <summary>Formats a run's state, followed by its reason unless the reason only repeats the state.</summary>
    internal static string FormatRunStateWithReason(JsonElement run) => (FormatRunState(run), run.GetText("reason")) switch
    {
        ("rolled back" or "rolling back", "rolled_back") or ("cancelled", "cancelled_by_operator") => FormatRunState(run),
        var (state, _) => state + FormatReason(run),
    };

    /// <summary>Formats a step's state and reason. A rollout that was paused between hosts is partly done.</summary>
    internal static string FormatStepStateWithReason(JsonElement step) =>
        step.GetText("state") == "pending" && step.GetItems("hosts").Any(host => host.GetText("state") == "succeeded")
            ? "partly done"
            : FormatStepState(step.GetText("state")) + FormatReason(step);

    /// <summary>Returns the reason of a run, step or host result in parentheses, or an empty string.</summary>
    internal static string FormatReason(JsonElement element) =>
        element.GetText("reason") is { Length: > 0 } reason ? $" ({reason.Replace('_', ' ')})" : "";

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

    // A list item has its progress and failure instead of steps. If a response has neither form, assume that a step failed.
    private static bool HasNoFailedStep(JsonElement run) => run.GetText("progress.steps").Length > 0
        ? run.GetText("failure.step_number").Length == 0
        : run.GetItems("steps").Any() && run.GetItems("steps").All(step => step.GetText("reason").Length == 0);
}
