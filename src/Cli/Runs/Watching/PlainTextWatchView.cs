using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Shows a session as plain text: one line per significant event, and output lines prefixed with the step number if it has one.</summary>
internal sealed class PlainTextWatchView(Action<string> printLine, Action<string> printStatus, WatchedSession run) : SessionWatchView
{
    /// <summary>If a step has more hosts than this, successful hosts are not reported individually.</summary>
    private const int MaxHostsListed = 20;
    private readonly OutputLineAssembler _output = new();
    private readonly HashSet<long?> _loopSteps = [];
    private string _lastDirective = "";

    internal override void PrintStatus(string text) => printStatus(text);

    internal override void PrintGuidance(string text) => printLine(text);

    internal override void PrintEvent(SessionEvent envelope)
    {
        var payload = envelope.Payload;
        var step = (int?)envelope.StepNumber;
        if (envelope.Event is "execution.step.output" or "execution.inspection.output" && step is { } outputStep)
        {
            if (run.GetOrAddStep(outputStep) is var source && source.TryTakeSandboxNotice())
                printStatus(ApiTextFormatter.FormatSandboxNotice(run.IsNumbered ? source.Mention : "the command"));
            var stream = payload.ChunkType;
            var host = payload.Host;
            foreach (var text in _output.AppendChunk(outputStep, stream, payload.Data, host))
                PrintOutputLine(outputStep, stream, text, host);
            return;
        }
        if (step is { } endedStep && envelope.Event is not ("execution.step.started" or "execution.step.hosts" or "execution.step.kubernetes_request"))
        {
            foreach (var (stream, text, host) in _output.Flush(endedStep)) PrintOutputLine(endedStep, stream, text, host);
        }
        if (envelope.Event == "execution.step.items" && step is { } loopStep) PrintItems(loopStep, envelope);
        // The items of a loop name their own hosts and starts.
        if (envelope.Event is "execution.step.hosts" or "execution.step.started" && _loopSteps.Contains(step) && !payload.IsRollback) return;
        if (envelope.Event == "execution.step.hosts" && step is { } hostStep) PrintHostResults(hostStep, envelope, payload);
        if (envelope.Event == "session.directive") _lastDirective = payload.Directive;
        var description = IsRoutineForGeneratedStep(envelope) ? FormatFoldedEvent(envelope) : FormatEvent(envelope, payload);
        if (description is not null) printLine($"{FormatTimeOfDay(envelope)} {description}");
    }

    internal override Task CloseAsync()
    {
        foreach (var step in run.Steps)
        {
            foreach (var (stream, text, host) in _output.Flush(step.Number)) PrintOutputLine(step.Number, stream, text, host);
        }
        return Task.CompletedTask;
    }

    private void PrintItems(int step, SessionEvent envelope)
    {
        _loopSteps.Add(step);
        foreach (var text in envelope.Payload.Items.Select(ItemResultPrinter.Describe).OfType<string>())
            printLine($"{FormatTimeOfDay(envelope)} {run.GetOrAddStep(step).Mention}: {text}");
    }

    private void PrintOutputLine(int step, string stream, string text, string host)
    {
        var hostPrefix = host.Length == 0 ? "" : host.PadRight(run.GetOrAddStep(step).MaxHostNameLength) + " ";
        var number = run.IsNumbered ? step.ToString(CultureInfo.InvariantCulture) : "";
        printLine($"{number,3}{(stream == "stdout" ? '|' : '!')} {hostPrefix}{text.ExpandTabs()}");
    }

    /// <summary>
    /// Prints a line for each host that finished, or only for failed hosts if there are many. Prints nothing for a single host, which the
    /// step's own line covers.
    /// </summary>
    private void PrintHostResults(int stepNumber, SessionEvent envelope, SessionEventPayload payload)
    {
        var step = run.GetOrAddStep(stepNumber);
        if (step.HostCount == 1) return;
        foreach (var host in payload.Hosts)
        {
            var succeeded = host.State == "succeeded";
            if (host.State is not ("succeeded" or "failed") || (succeeded && (step.IsGenerated || step.HostCount > MaxHostsListed))) continue;
            var prefix = payload.IsRollback ? "rollback " : "";
            var failureText = succeeded
                ? ""
                : $" ({host.Reason}){(host.Detail is { Length: > 0 } detail ? ": " + detail : "")}";
            var duration = ElapsedTimeFormatter.FormatMilliseconds(host.ExecutionMs);
            printLine($"{FormatTimeOfDay(envelope)} {step.Mention} on {host.Host}: {prefix}{host.State}{failureText}, {duration}");
        }
    }

    private static string FormatTimeOfDay(SessionEvent envelope) =>
        envelope.Timestamp.ToLocalTimeText() is { Length: 19 } time ? time[11..] : "--:--:--";

    private bool IsRoutineForGeneratedStep(SessionEvent envelope)
    {
        var isRoutine = envelope is { Event: "execution.step.started" or "execution.step.completed" or "execution.step.skipped" }
            or { Event: "approval.resolved", Payload: { Automatic: true, StepNumbers.Count: <= 1 } };
        return isRoutine && envelope.StepNumber is { } number && run.GetOrAddStep((int)number).ServesStep is not null;
    }

    /// <summary>A generated step reads like an inspection of the step that it serves.</summary>
    private string? FormatFoldedEvent(SessionEvent envelope)
    {
        var served = run.GetOrAddStep((int)envelope.StepNumber!).ServesStep!.Value;
        return envelope.Event == "execution.step.started" ? $"{run.GetOrAddStep((int)served).Heading}: previewing" : null;
    }

    private string? FormatEvent(SessionEvent envelope, SessionEventPayload payload)
    {
        var step = envelope.StepNumber is { } number ? run.GetOrAddStep((int)number) : null;
        var name = step?.Heading ?? "";
        var reason = payload.Reason is { Length: > 0 } text ? $" ({text})" : "";
        return envelope.Event switch
        {
            "session.queued" => payload.Detail is { Length: > 0 } queueReason ? $"queued, {queueReason}" : "queued",
            "session.assigned" => $"assigned to {payload.WorkerId}",
            "session.assignment_failed" => $"assignment failed{reason}",
            "session.paused" =>
                $"paused{reason}{(reason.Length > 0 || run.IsAwaitingAnswer ? "" : FormatActorSuffix(envelope))}{FormatDetailSuffix(payload)}",
            "session.resumed" => $"resumed{FormatActorSuffix(envelope)}",
            "session.directive" => $"directive {payload.Directive}{FormatActorSuffix(envelope)}{reason}",
            "session.completed" => "completed",
            "session.failed" => $"failed{reason}",
            "session.cancelled" => $"cancelled{reason}{FormatActorSuffix(envelope)}{FormatDetailSuffix(payload)}",
            "approval.requested" => FormatApprovalRequest(payload, step),
            "approval.vote" => $"vote by {envelope.Meta.Actor}",
            "approval.resolved" when payload.Rules.FirstOrDefault(rule => rule.Id == Grants.Grant.RuleId) is { } rule => $"{name}: {rule.Reason}",
            "approval.resolved" =>
                $"{FormatSteps(payload, step)} {(payload.Approved ? "approved" : "rejected")}{(payload.Automatic ? " by policy" : "")}",
            "approval.expired" => $"approval of {FormatSteps(payload, step)} expired",
            "execution.step.filled" when FormatResolvedValues(payload) is { Length: > 0 } values => $"{name}: using {values}",
            "execution.step.skipped" => $"{name}: skipped, {payload.Detail}",
            "execution.inspection.started" => $"{name}: previewing",
            "execution.step.started" => $"{name}: started",
            "execution.step.file_changed" when !payload.IsRollback => $"{FormatSubject(step)} changed {payload.Change.Path} on {payload.Host}",
            "execution.step.kubernetes_request" => FormatKubernetesRequest(payload, step),
            "execution.step.completed" => $"{name}: succeeded, {ElapsedTimeFormatter.FormatMilliseconds(payload.ExecutionMs)}",
            "execution.step.failed" when WasStoppedOnRequest(payload) =>
                $"{name}: {(payload.Detail is { Length: > 0 } stopDetail ? stopDetail : "stopped")}",
            "execution.step.failed" => $"{name}: failed{reason}{FormatFailureDetail(payload)}",
            "execution.step.retrying" when payload.ChangesWorker => $"{name}: continuing on another worker",
            // The run was paused mid-step, so this is not a retry. The rest of the step runs when the run is resumed.
            "execution.step.retrying" when payload.Reason == "cancelled" && _lastDirective != "retry" => null,
            "execution.step.retrying" =>
                $"{name}: retrying{(payload.NextTryAt.ToLocalTimeText() is { Length: 19 } next ? $" at {next[11..]}" : "")}",
            "execution.cleanup.started" => payload.Detail,
            "execution.rollback.started" => name.Length > 0 ? $"{name}: rollback started" : "rollback started",
            "execution.rollback.completed" =>
                $"{(name.Length > 0 ? name + ": " : "")}rollback {(payload.Outcome is { Length: > 0 } outcome ? outcome : "completed")}",
            "worker.lost" => $"worker {GetWorkerId(envelope, payload)} {(payload.Reason is ("stopped" or "released") and var lossReason ? lossReason : "lost")}",
            "worker.recovered" => $"worker {GetWorkerId(envelope, payload)} reconnected{FormatRecoveredOutcome(payload, name)}",
            _ => null,
        };
    }

    private static string FormatSubject(WatchedStep? step) => step is { Label.Length: > 0 } ? step.Label + ":" : $"step {step?.Number}";

    /// <summary>Describes a request that got a response. Returns null for the event that precedes the request.</summary>
    private static string? FormatKubernetesRequest(SessionEventPayload payload, WatchedStep? step)
    {
        if (payload.Request.StatusCode is not { } status) return null;
        string[] parts = [payload.Request.Resource, payload.Request.Name, payload.Request.Subresource];
        var place = payload.Request.Namespace is { Length: > 0 } name ? " in namespace " + name : "";
        return $"{FormatSubject(step)} sent {payload.Request.Verb} {string.Join('/', parts.Where(part => part.Length > 0))}{place}: "
            + $"HTTP {status}, audit ID {payload.Request.AuditId}";
    }

    /// <summary>Returns a " by USER" suffix if a user caused the event, or an empty string.</summary>
    private static string FormatActorSuffix(SessionEvent envelope) =>
        envelope.Meta.Actor is { Length: > 0 } actor && actor != "system" && !actor.StartsWith("worker:", StringComparison.Ordinal)
            ? " by " + actor
            : "";

    private static string FormatDetailSuffix(SessionEventPayload payload) => payload.Detail is { Length: > 0 } detail ? ": " + detail : "";

    /// <summary>Returns whether the step ended because it was stopped on request, not because of an error.</summary>
    private static bool WasStoppedOnRequest(SessionEventPayload payload) =>
        payload.Reason == "cancelled" && payload.Outcome != "unknown";

    // Prefer the payload: a session that lost its worker has no worker in its metadata when that worker reconnects.
    private static string GetWorkerId(SessionEvent envelope, SessionEventPayload payload) =>
        payload.WorkerId is { Length: > 0 } worker ? worker : envelope.Meta.WorkerId;

    /// <summary>Formats the previously unknown step outcome that a reconnected worker reported.</summary>
    private static string FormatRecoveredOutcome(SessionEventPayload payload, string step) => payload.Outcome is { Length: > 0 } outcome
        ? $"; {(payload.IsRollback ? "the rollback of " : "")}{step} {outcome}"
        : "";

    /// <summary>Formats the values that earlier steps produced for this step.</summary>
    private static string FormatResolvedValues(SessionEventPayload payload) =>
        string.Join(", ", payload.Values.Select(v => $"{v.Name} = {TruncateValue(v.Value)}"));

    /// <summary>Formats a failed step's exit code and the worker's detail message, without repeating the exit code.</summary>
    private static string FormatFailureDetail(SessionEventPayload payload)
    {
        var detail = PhraseFallback.RemoveExitCode(payload.Detail);
        var isStated = detail == payload.Detail && PhraseFallback.MentionsExitCode(detail);
        var code = !isStated && payload.ExitCode is { } number ? $", exit code {number}" : "";
        return detail.Length == 0 ? code : $"{code}: {detail}";
    }

    private static string TruncateValue(string value) =>
        value.Split('\n')[0] is var first && first.Length == value.Length && first.Length <= 60
            ? first
            : first[..Math.Min(first.Length, 60)] + " ...";

    private string FormatApprovalRequest(SessionEventPayload payload, WatchedStep? step)
    {
        long? first = payload.StepNumbers is [var number, ..] ? number : step?.Number;
        var option = run is { IsNumbered: false, HasOneStep: true } ? "" : $" --step {first}";
        var verb = !run.IsNumbered && payload.StepNumbers.Count > 1 ? "are" : "is";
        // Append the reasons as a shell comment, so that they are harmless when copied with the command.
        var comment = ApprovalReasonFormatter.FormatReasons(payload.Rules) is { Length: > 0 } reasons ? $"  # {reasons}" : "";
        return $"{FormatSteps(payload, step)} {verb} waiting for approval ({payload.Quorum}): {CliExecutable.Name} approve {run.Id}{option}{comment}";
    }

    private string FormatSteps(SessionEventPayload payload, WatchedStep? step) => payload.StepNumbers switch
    {
        [] => step?.Mention ?? "",
        var numbers when run.IsNumbered => $"step {ApiTextFormatter.FormatStepRanges(numbers)}",
        [var only] => $"“{run.GetOrAddStep((int)only).Mention}”",
        var numbers => $"{numbers.Count} steps",
    };
}
