using System.Diagnostics;
using Cavra.Actors.Sessions;
using Cavra.Actors.Telemetry.Tracing;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Creates the worker's trace spans as children of the session's span, whose context arrives with the command. Calls to the server and
/// Vault within a span propagate it.
/// </summary>
internal static class StepTracing
{
    /// <summary>Starts the span for a step or its rollback. Returns null if tracing is disabled.</summary>
    internal static Activity? StartStepSpan(CommandFrame command, string? sandboxProfile)
    {
        _ = ActivityContext.TryParse(command.Traceparent, null, isRemote: true, out var parentContext);
        return OtlpTracing.Source.StartActivity(command.IsRollback ? "rollback.execute" : "step.execute", ActivityKind.Consumer, parentContext)
            ?.SetTag("session_id", command.SessionId.Value).SetTag("step_number", command.StepNumber).SetTag("attempt", command.Attempt)
            .SetTag("command_hash", command.Digest).SetTag("sandbox_profile", sandboxProfile);
    }

    /// <summary>Tags the span with the step's outcome. Never includes step output.</summary>
    internal static void RecordStepOutcome(Activity? span, StepExecutionResult end)
    {
        if (span is null)
            return;
        // Use the same wire names as events and logs.
        var reason = end.Reason?.ToWireName();
        span.SetTag("outcome", end.Outcome.ToWireName()).SetTag("exit_code", end.ExitCode).SetTag("reason", reason);
        if (end.Outcome != StepOutcome.Succeeded)
            span.SetStatus(ActivityStatusCode.Error, reason);
    }

    /// <summary>Starts the span for fetching a step's credentials from Vault or from the server's own store.</summary>
    internal static Activity? StartCredentialFetchSpan(IEnumerable<string> credentials) =>
        OtlpTracing.Source.StartActivity("vault.fetch", ActivityKind.Client)?.SetTag("credential_ids", string.Join(',', credentials));
}
