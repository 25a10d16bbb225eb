using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Converts API state values to the names that the console displays, in lowercase. JSON output keeps the API values.</summary>
internal static class StateNameFormatter
{
    /// <summary>The state of a paused run that is waiting for an answer to a manual step.</summary>
    internal const string NeedsAnswer = "paused (needs answer)";

    /// <summary>Formats a run's state. A lock wait and a rollback without a failed step have their own names.</summary>
    internal static string FormatRunState(SessionView run) => run.State switch
    {
        "queued" when run.ScheduledFor is not null => "scheduled",
        "executing" or "queued" when run.WaitsForLock => FormatSessionState(run.State) + " (blocked)",
        "failed" when run.Reason == "rolled_back" && HasNoFailedStep(run) => "rolled back",
        var state => FormatSessionState(state),
    };

    /// <summary>Formats a run's state, followed by its reason unless the reason only repeats the state.</summary>
    internal static string FormatRunStateWithReason(SessionView run) => (FormatRunState(run), run.Reason) switch
    {
        ("rolled back" or "rolling back", "rolled_back") or ("cancelled", "cancelled_by_operator") => FormatRunState(run),
        var (state, _) => state + FormatReason(run.Reason),
    };

    /// <summary>Formats a step's state and reason. A step that has stopped between hosts or items is partly done.</summary>
    internal static string FormatStepStateWithReason(StepView step) =>
        step.State == "pending" && (step.Hosts.Any(host => host.State == "succeeded") || step.Items.Any(item => item.State != "skipped"))
            ? "partly done"
            : FormatStepState(step.State) + FormatReason(step.Reason);

    /// <summary>Returns the reason of a run, step or host result in parentheses, or an empty string.</summary>
    internal static string FormatReason(string reason) => reason.Length > 0 ? $" ({reason.Replace('_', ' ')})" : "";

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
    private static bool HasNoFailedStep(SessionView run) => run.Progress.Has(nameof(run.Progress.Steps))
        ? !run.Failure.Has(nameof(run.Failure.StepNumber))
        : run.Steps.Count > 0 && run.Steps.All(step => step.Reason.Length == 0);
}
