using System.Diagnostics;
using Cavra.Actors.Sessions;
using Cavra.Actors.Telemetry.Tracing;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// The worker's spans, below the session's whose context came with the command. Calls to orchestrator and Vault made within them carry them on.
/// </summary>
internal static class StepSpans
{
    /// <summary>A step or the rollback of one; null when nobody listens.</summary>
    internal static Activity? Begin(CommandFrame command, string? sandboxProfile)
    {
        _ = ActivityContext.TryParse(command.Traceparent, null, isRemote: true, out var session);
        return TraceExport.Source.StartActivity(command.IsRollback ? "rollback.execute" : "step.execute", ActivityKind.Consumer, session)
            ?.SetTag("session_id", command.SessionId.Value).SetTag("step_number", command.StepNumber).SetTag("attempt", command.Attempt)
            .SetTag("command_hash", command.Digest).SetTag("sandbox_profile", sandboxProfile);
    }

    /// <summary>How it ended; never a word of its output.</summary>
    internal static void End(Activity? span, StepEnd end)
    {
        if (span is null)
            return;
        // The same words as in events and logs.
        var reason = end.Reason?.WireName();
        span.SetTag("outcome", end.Outcome.WireName()).SetTag("exit_code", end.ExitCode).SetTag("reason", reason);
        if (end.Outcome != StepOutcome.Succeeded)
            span.SetStatus(ActivityStatusCode.Error, reason);
    }

    /// <summary>Credentials on their way to a step: from Vault, or from the orchestrator's own store.</summary>
    internal static Activity? Fetch(IEnumerable<string> credentials) =>
        TraceExport.Source.StartActivity("vault.fetch", ActivityKind.Client)?.SetTag("credential_ids", string.Join(',', credentials));
}
