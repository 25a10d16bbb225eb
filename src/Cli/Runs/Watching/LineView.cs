using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Shows a session as plain text: one line per significant event, and output lines prefixed with the step number.</summary>
internal sealed class LineView(Action<string> line, Action<string> remark, WatchedRun run) : WatchView
{
    /// <summary>If a step has more hosts than this, successful hosts are not reported individually.</summary>
    private const int MostNamed = 20;
    private readonly OutputLines _output = new();
    private string _directive = "";

    internal override void Remark(string text) => remark(text);

    internal override void Tell(string text) => line(text);

    internal override void Show(JsonElement envelope)
    {
        var payload = envelope.At("payload");
        var step = (int?)envelope.Number("step_number");
        if (envelope.Text("event") == "execution.step.output" && step is { } writing)
        {
            var (stream, host) = (payload.Text("chunk_type"), payload.Text("host"));
            foreach (var text in _output.Add(writing, stream, payload.Text("data"), host)) Output(writing, stream, text, host);
            return;
        }
        if (step is { } ending && envelope.Text("event") is not ("execution.step.started" or "execution.step.hosts"))
        {
            foreach (var (stream, text, host) in _output.Flush(ending)) Output(ending, stream, text, host);
        }
        if (envelope.Text("event") == "execution.step.hosts" && step is { } on) Hosts(on, envelope, payload);
        if (envelope.Text("event") == "session.directive") _directive = payload.Text("directive");
        if (Words(envelope, payload) is { } words) line($"{Clock(envelope)} {words}");
    }

    internal override Task CloseAsync()
    {
        foreach (var step in run.Steps)
        {
            foreach (var (stream, text, host) in _output.Flush(step.Number)) Output(step.Number, stream, text, host);
        }
        return Task.CompletedTask;
    }

    private void Output(int step, string stream, string text, string host)
    {
        var on = host.Length == 0 ? "" : host.PadRight(run.Step(step).LongestHost) + " ";
        line(string.Create(CultureInfo.InvariantCulture, $"{step,3}{(stream == "stdout" ? '|' : '!')} {on}{text}"));
    }

    /// <summary>
    /// Prints a line for each host that finished, or only for failed hosts if there are many. Prints nothing for a single host, which the
    /// step's own line covers.
    /// </summary>
    private void Hosts(int number, JsonElement envelope, JsonElement payload)
    {
        var step = run.Step(number);
        if (step.Hosts.Count == 1) return;
        foreach (var host in payload.Items("hosts"))
        {
            var isGood = host.Text("state") == "succeeded";
            if (host.Text("state") is not ("succeeded" or "failed") || (isGood && step.Hosts.Count > MostNamed)) continue;
            var what = payload.IsTrue("is_rollback") ? "rollback " : "";
            var why = isGood ? "" : $" ({host.Text("reason")}){(host.Text("detail") is { Length: > 0 } detail ? ": " + detail : "")}";
            var took = Took.Text(host.Number("execution_ms"));
            line($"{Clock(envelope)} step {number} on {host.Text("host")}: {what}{host.Text("state")}{why}, {took}");
        }
    }

    private static string Clock(JsonElement envelope) => envelope.Time("timestamp") is { Length: 19 } time ? time[11..] : "--:--:--";

    private string? Words(JsonElement envelope, JsonElement payload)
    {
        var number = envelope.Text("step_number");
        var name = envelope.Number("step_number") is { } n ? $"step {n} {run.Step((int)n).Name}" : "";
        var reason = payload.Text("reason") is { Length: > 0 } text ? $" ({text})" : "";
        return envelope.Text("event") switch
        {
            "session.queued" => payload.Text("detail") is { Length: > 0 } why ? $"queued, {why}" : "queued",
            "session.assigned" => $"assigned to {payload.Text("worker_id")}",
            "session.assignment_failed" => $"assignment failed{reason}",
            "session.paused" => $"paused{reason}{(reason.Length > 0 || run.Asks ? "" : By(envelope))}{Detail(payload)}",
            "session.resumed" => $"resumed{By(envelope)}",
            "session.directive" => $"directive {payload.Text("directive")}{By(envelope)}{reason}",
            "session.completed" => "completed",
            "session.failed" => $"failed{reason}",
            "session.cancelled" => $"cancelled{reason}{By(envelope)}{Detail(payload)}",
            "approval.requested" => Waiting(payload, number),
            "approval.vote" => $"vote by {envelope.Text("meta.actor")}",
            "approval.resolved" =>
                $"step {Steps(payload, number)} {(payload.IsTrue("approved") ? "approved" : "rejected")}{(payload.IsTrue("automatic") ? " by policy" : "")}",
            "approval.expired" => $"approval of step {Steps(payload, number)} expired",
            "execution.step.filled" => $"{name}: using {Found(payload)}",
            "execution.step.skipped" => $"{name}: skipped, {payload.Text("detail")}",
            "execution.step.started" => $"{name}: started",
            "execution.step.completed" => $"{name}: succeeded, {Took.Text(payload.Number("execution_ms"))}",
            "execution.step.failed" when IsStopped(payload) => $"{name}: {(payload.Text("detail") is { Length: > 0 } how ? how : "stopped")}",
            "execution.step.failed" => $"{name}: failed{reason}{Why(payload)}",
            // The run was paused mid-step, so this is not a retry. The rest of the step runs when the run is resumed.
            "execution.step.retrying" when payload.Text("reason") == "cancelled" && _directive != "retry" => null,
            "execution.step.retrying" => $"{name}: retrying{(payload.Time("next_try_at") is { Length: 19 } next ? $" at {next[11..]}" : "")}",
            "execution.rollback.started" => name.Length > 0 ? $"{name}: rollback started" : "rollback started",
            "execution.rollback.completed" =>
                $"{(name.Length > 0 ? name + ": " : "")}rollback {(payload.Text("outcome") is { Length: > 0 } outcome ? outcome : "completed")}",
            "worker.lost" => $"worker {WorkerOf(envelope, payload)} {(payload.Text("reason") is ("stopped" or "released") and var why ? why : "lost")}",
            "worker.recovered" => $"worker {WorkerOf(envelope, payload)} reconnected{Told(payload, name)}",
            _ => null,
        };
    }

    /// <summary>Returns a " by USER" suffix if a user caused the event, or an empty string.</summary>
    private static string By(JsonElement envelope) =>
        envelope.Text("meta.actor") is { Length: > 0 } by && by != "system" && !by.StartsWith("worker:", StringComparison.Ordinal) ? " by " + by : "";

    private static string Detail(JsonElement payload) => payload.Text("detail") is { Length: > 0 } detail ? ": " + detail : "";

    /// <summary>Returns whether the step ended because it was stopped on request, not because of an error.</summary>
    private static bool IsStopped(JsonElement payload) => payload.Text("reason") == "cancelled" && payload.Text("outcome") != "unknown";

    // Prefer the payload: a session that lost its worker has no worker in its metadata when that worker reconnects.
    private static string WorkerOf(JsonElement envelope, JsonElement payload) =>
        payload.Text("worker_id") is { Length: > 0 } worker ? worker : envelope.Text("meta.worker_id");

    /// <summary>Formats the previously unknown step outcome that a reconnected worker reported.</summary>
    private static string Told(JsonElement payload, string step) => payload.Text("outcome") is { Length: > 0 } outcome
        ? $"; {(payload.IsTrue("is_rollback") ? "the rollback of " : "")}{step} {outcome}"
        : "";

    /// <summary>Formats the values that earlier steps produced for this step.</summary>
    private static string Found(JsonElement payload) =>
        string.Join(", ", payload.Items("values").Select(v => $"{v.Text("name")} = {Short(v.Text("value"))}"));

    /// <summary>Formats a failed step's exit code and the worker's detail message, without repeating the exit code.</summary>
    private static string Why(JsonElement payload)
    {
        var detail = payload.Text("detail");
        var says = detail.IndexOf("exit code ", StringComparison.Ordinal);
        var code = says <= 0 && payload.Text("exit_code") is { Length: > 0 } number ? $", exit code {number}" : "";
        var more = says == 0 ? detail.IndexOf(": ", StringComparison.Ordinal) + 2 : 0;
        return detail.Length == 0 || more == 1 ? code : $"{code}: {detail[more..]}";
    }

    private static string Short(string value) =>
        value.Split('\n')[0] is var first && first.Length == value.Length && first.Length <= 60
            ? first
            : first[..Math.Min(first.Length, 60)] + " ...";

    private string Waiting(JsonElement payload, string number)
    {
        var steps = Steps(payload, number);
        // Append the reasons as a shell comment, so that they are harmless when copied with the command.
        var why = AskedBecause.Reasons(payload.Items("rules")) is { Length: > 0 } reasons ? $"  # {reasons}" : "";
        return $"step {steps} is waiting for approval ({payload.Text("quorum")}): {ThisCommand.Name} approve {run.Id} --step "
            + $"{steps.Split(',', ' ')[0]}{why}";
    }

    private static string Steps(JsonElement payload, string number) => payload.Steps() is { Length: > 0 } steps ? steps : number;
}
