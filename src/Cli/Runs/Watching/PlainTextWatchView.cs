using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Shows a session as plain text: one line per significant event, and output lines prefixed with the step number.</summary>
internal sealed class PlainTextWatchView(Action<string> printLine, Action<string> printStatus, WatchedSession run) : SessionWatchView
{
    /// <summary>If a step has more hosts than this, successful hosts are not reported individually.</summary>
    private const int MaxHostsListed = 20;
    private readonly OutputLineAssembler _output = new();
    private string _lastDirective = "";

    internal override void PrintStatus(string text) => printStatus(text);

    internal override void PrintGuidance(string text) => printLine(text);

    internal override void PrintEvent(JsonElement envelope)
    {
        var payload = envelope.GetByPath("payload");
        var step = (int?)envelope.GetInt64OrNull("step_number");
        if (envelope.GetText("event") == "execution.step.output" && step is { } outputStep)
        {
            var (stream, host) = (payload.GetText("chunk_type"), payload.GetText("host"));
            foreach (var text in _output.AppendChunk(outputStep, stream, payload.GetText("data"), host))
                PrintOutputLine(outputStep, stream, text, host);
            return;
        }
        if (step is { } endedStep && envelope.GetText("event") is not ("execution.step.started" or "execution.step.hosts" or "execution.step.kubernetes_request"))
        {
            foreach (var (stream, text, host) in _output.Flush(endedStep)) PrintOutputLine(endedStep, stream, text, host);
        }
        if (envelope.GetText("event") == "execution.step.hosts" && step is { } hostStep) PrintHostResults(hostStep, envelope, payload);
        if (envelope.GetText("event") == "session.directive") _lastDirective = payload.GetText("directive");
        if (FormatEvent(envelope, payload) is { } description) printLine($"{FormatTimeOfDay(envelope)} {description}");
    }

    internal override Task CloseAsync()
    {
        foreach (var step in run.Steps)
        {
            foreach (var (stream, text, host) in _output.Flush(step.Number)) PrintOutputLine(step.Number, stream, text, host);
        }
        return Task.CompletedTask;
    }

    private void PrintOutputLine(int step, string stream, string text, string host)
    {
        var hostPrefix = host.Length == 0 ? "" : host.PadRight(run.GetOrAddStep(step).MaxHostNameLength) + " ";
        printLine(string.Create(CultureInfo.InvariantCulture, $"{step,3}{(stream == "stdout" ? '|' : '!')} {hostPrefix}{text}"));
    }

    /// <summary>
    /// Prints a line for each host that finished, or only for failed hosts if there are many. Prints nothing for a single host, which the
    /// step's own line covers.
    /// </summary>
    private void PrintHostResults(int stepNumber, JsonElement envelope, JsonElement payload)
    {
        var step = run.GetOrAddStep(stepNumber);
        if (step.HostCount == 1) return;
        foreach (var host in payload.GetItems("hosts"))
        {
            var succeeded = host.GetText("state") == "succeeded";
            if (host.GetText("state") is not ("succeeded" or "failed") || (succeeded && step.HostCount > MaxHostsListed)) continue;
            var prefix = payload.IsTrue("is_rollback") ? "rollback " : "";
            var failureText = succeeded
                ? ""
                : $" ({host.GetText("reason")}){(host.GetText("detail") is { Length: > 0 } detail ? ": " + detail : "")}";
            var duration = ElapsedTimeFormatter.FormatMilliseconds(host.GetInt64OrNull("execution_ms"));
            printLine($"{FormatTimeOfDay(envelope)} step {stepNumber} on {host.GetText("host")}: {prefix}{host.GetText("state")}{failureText}, {duration}");
        }
    }

    private static string FormatTimeOfDay(JsonElement envelope) =>
        envelope.GetLocalTimeText("timestamp") is { Length: 19 } time ? time[11..] : "--:--:--";

    private string? FormatEvent(JsonElement envelope, JsonElement payload)
    {
        var number = envelope.GetText("step_number");
        var name = envelope.GetInt64OrNull("step_number") is { } n ? $"step {n} {run.GetOrAddStep((int)n).Name}" : "";
        var reason = payload.GetText("reason") is { Length: > 0 } text ? $" ({text})" : "";
        return envelope.GetText("event") switch
        {
            "session.queued" => payload.GetText("detail") is { Length: > 0 } queueReason ? $"queued, {queueReason}" : "queued",
            "session.assigned" => $"assigned to {payload.GetText("worker_id")}",
            "session.assignment_failed" => $"assignment failed{reason}",
            "session.paused" =>
                $"paused{reason}{(reason.Length > 0 || run.IsAwaitingAnswer ? "" : FormatActorSuffix(envelope))}{FormatDetailSuffix(payload)}",
            "session.resumed" => $"resumed{FormatActorSuffix(envelope)}",
            "session.directive" => $"directive {payload.GetText("directive")}{FormatActorSuffix(envelope)}{reason}",
            "session.completed" => "completed",
            "session.failed" => $"failed{reason}",
            "session.cancelled" => $"cancelled{reason}{FormatActorSuffix(envelope)}{FormatDetailSuffix(payload)}",
            "approval.requested" => FormatApprovalRequest(payload, number),
            "approval.vote" => $"vote by {envelope.GetText("meta.actor")}",
            "approval.resolved" =>
                $"step {FormatStepNumbers(payload, number)} {(payload.IsTrue("approved") ? "approved" : "rejected")}{(payload.IsTrue("automatic") ? " by policy" : "")}",
            "approval.expired" => $"approval of step {FormatStepNumbers(payload, number)} expired",
            "execution.step.filled" => $"{name}: using {FormatResolvedValues(payload)}",
            "execution.step.skipped" => $"{name}: skipped, {payload.GetText("detail")}",
            "execution.step.started" => $"{name}: started",
            "execution.step.kubernetes_request" => FormatKubernetesRequest(payload, number),
            "execution.step.completed" => $"{name}: succeeded, {ElapsedTimeFormatter.FormatMilliseconds(payload.GetInt64OrNull("execution_ms"))}",
            "execution.step.failed" when WasStoppedOnRequest(payload) =>
                $"{name}: {(payload.GetText("detail") is { Length: > 0 } stopDetail ? stopDetail : "stopped")}",
            "execution.step.failed" => $"{name}: failed{reason}{FormatFailureDetail(payload)}",
            // The run was paused mid-step, so this is not a retry. The rest of the step runs when the run is resumed.
            "execution.step.retrying" when payload.GetText("reason") == "cancelled" && _lastDirective != "retry" => null,
            "execution.step.retrying" =>
                $"{name}: retrying{(payload.GetLocalTimeText("next_try_at") is { Length: 19 } next ? $" at {next[11..]}" : "")}",
            "execution.rollback.started" => name.Length > 0 ? $"{name}: rollback started" : "rollback started",
            "execution.rollback.completed" =>
                $"{(name.Length > 0 ? name + ": " : "")}rollback {(payload.GetText("outcome") is { Length: > 0 } outcome ? outcome : "completed")}",
            "worker.lost" => $"worker {GetWorkerId(envelope, payload)} {(payload.GetText("reason") is ("stopped" or "released") and var lossReason ? lossReason : "lost")}",
            "worker.recovered" => $"worker {GetWorkerId(envelope, payload)} reconnected{FormatRecoveredOutcome(payload, name)}",
            _ => null,
        };
    }

    /// <summary>Describes a request that got a response. Returns null for the event that precedes the request.</summary>
    private static string? FormatKubernetesRequest(JsonElement payload, string stepNumber)
    {
        if (payload.GetText("request.status_code") is not { Length: > 0 } status) return null;
        string[] parts = [payload.GetText("request.resource"), payload.GetText("request.name"), payload.GetText("request.subresource")];
        var place = payload.GetText("request.namespace") is { Length: > 0 } name ? " in namespace " + name : "";
        return $"step {stepNumber} sent {payload.GetText("request.verb")} {string.Join('/', parts.Where(part => part.Length > 0))}{place}: "
            + $"HTTP {status}, audit ID {payload.GetText("request.audit_id")}";
    }

    /// <summary>Returns a " by USER" suffix if a user caused the event, or an empty string.</summary>
    private static string FormatActorSuffix(JsonElement envelope) =>
        envelope.GetText("meta.actor") is { Length: > 0 } actor && actor != "system" && !actor.StartsWith("worker:", StringComparison.Ordinal)
            ? " by " + actor
            : "";

    private static string FormatDetailSuffix(JsonElement payload) => payload.GetText("detail") is { Length: > 0 } detail ? ": " + detail : "";

    /// <summary>Returns whether the step ended because it was stopped on request, not because of an error.</summary>
    private static bool WasStoppedOnRequest(JsonElement payload) =>
        payload.GetText("reason") == "cancelled" && payload.GetText("outcome") != "unknown";

    // Prefer the payload: a session that lost its worker has no worker in its metadata when that worker reconnects.
    private static string GetWorkerId(JsonElement envelope, JsonElement payload) =>
        payload.GetText("worker_id") is { Length: > 0 } worker ? worker : envelope.GetText("meta.worker_id");

    /// <summary>Formats the previously unknown step outcome that a reconnected worker reported.</summary>
    private static string FormatRecoveredOutcome(JsonElement payload, string step) => payload.GetText("outcome") is { Length: > 0 } outcome
        ? $"; {(payload.IsTrue("is_rollback") ? "the rollback of " : "")}{step} {outcome}"
        : "";

    /// <summary>Formats the values that earlier steps produced for this step.</summary>
    private static string FormatResolvedValues(JsonElement payload) =>
        string.Join(", ", payload.GetItems("values").Select(v => $"{v.GetText("name")} = {TruncateValue(v.GetText("value"))}"));

    /// <summary>Formats a failed step's exit code and the worker's detail message, without repeating the exit code.</summary>
    private static string FormatFailureDetail(JsonElement payload)
    {
        var detail = payload.GetText("detail");
        var exitCodeIndex = detail.IndexOf("exit code ", StringComparison.Ordinal);
        var code = exitCodeIndex <= 0 && payload.GetText("exit_code") is { Length: > 0 } number ? $", exit code {number}" : "";
        var detailStart = exitCodeIndex == 0 ? detail.IndexOf(": ", StringComparison.Ordinal) + 2 : 0;
        return detail.Length == 0 || detailStart == 1 ? code : $"{code}: {detail[detailStart..]}";
    }

    private static string TruncateValue(string value) =>
        value.Split('\n')[0] is var first && first.Length == value.Length && first.Length <= 60
            ? first
            : first[..Math.Min(first.Length, 60)] + " ...";

    private string FormatApprovalRequest(JsonElement payload, string number)
    {
        var steps = FormatStepNumbers(payload, number);
        // Append the reasons as a shell comment, so that they are harmless when copied with the command.
        var comment = ApprovalReasonFormatter.FormatReasons(payload.GetItems("rules")) is { Length: > 0 } reasons ? $"  # {reasons}" : "";
        return $"step {steps} is waiting for approval ({payload.GetText("quorum")}): {CliExecutable.Name} approve {run.Id} --step "
            + $"{steps.Split(',', ' ')[0]}{comment}";
    }

    private static string FormatStepNumbers(JsonElement payload, string number) =>
        payload.FormatStepRanges() is { Length: > 0 } steps ? steps : number;
}
