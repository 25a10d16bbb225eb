using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>The client-side state of a step in a watched session.</summary>
internal sealed class WatchedStep
{
    internal required int Number { get; init; }

    internal required string Name { get; init; }

    internal required string Phase { get; init; }

    /// <summary>Whether this is a manual step, which a person performs and confirms.</summary>
    internal bool Asks { get; init; }

    internal string State { get; set; } = "pending";

    internal string Reason { get; set; } = "";

    internal long? Milliseconds { get; set; }

    internal int? ExitCode { get; set; }

    internal DateTimeOffset? StartedAt { get; set; }

    /// <summary>The step's state on each host. A host that failed stays failed after its rollback.</summary>
    internal Dictionary<string, string> Hosts { get; } = new(StringComparer.Ordinal);

    /// <summary>The length of the longest host name.</summary>
    internal int LongestHost => Hosts.Keys.Select(h => h.Length).DefaultIfEmpty().Max();

    /// <summary>Formats progress such as "3 of 5 hosts, 1 failed". Returns an empty string if the step has fewer than two hosts.</summary>
    internal string HostCount()
    {
        if (Hosts.Count < 2) return "";
        var failed = Hosts.Values.Count(s => s == "failed");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Hosts.Values.Count(s => s is "succeeded" or "rolled_back")} of {Hosts.Count} hosts{(failed > 0 ? $", {failed} failed" : "")}"
        );
    }
}

/// <summary>The client-side state of a watched session: the last snapshot from the API, updated by later events.</summary>
internal sealed class WatchedRun
{
    private readonly SortedDictionary<int, WatchedStep> _steps = [];
    private long _current = 1;
    private bool _asksToUndo;

    internal WatchedRun(JsonElement session, long since)
    {
        Id = session.Number("session_id") ?? throw new CliFailureException("the server's response has no session_id.");
        LastEvent = since;
        Load(session);
        if ((session.Number("last_event_seq") ?? long.MaxValue) > since) Rewind();
    }

    internal long Id { get; }

    internal string State { get; private set; } = "";

    internal string Reason { get; private set; } = "";

    internal string Detail { get; private set; } = "";

    /// <summary>The user who paused or canceled the session.</summary>
    internal string StoppedBy { get; private set; } = "";

    internal string Worker { get; private set; } = "";

    /// <summary>The ID of the last event that was applied.</summary>
    internal long LastEvent { get; private set; }

    internal IEnumerable<WatchedStep> Steps => _steps.Values;

    internal bool HasEnded => State is "completed" or "failed" or "cancelled";

    /// <summary>Replaces the current state with a session snapshot from the API.</summary>
    internal void Load(JsonElement session)
    {
        State = session.Text("state");
        Reason = session.Text("reason");
        Detail = session.Text("detail");
        StoppedBy = session.Text("stopped_by");
        Worker = session.Text("worker_id");
        LeaseWarnings = [.. LeaseList.DescribeGaps(session)];
        WaysOn = [.. Runs.WaysOn.Of(session)];
        _current = session.Number("current_step") ?? 1;
        _asksToUndo = session.Items("steps").Any(s => s.Text("rollback.state") == "pending");
        foreach (var item in session.Items("steps"))
        {
            if (item.Number("step_number") is not { } number) continue;
            _steps[(int)number] = new WatchedStep
            {
                Number = (int)number,
                Name = item.Text("name"),
                Phase = item.Text("phase"),
                Asks = item.At("ask").ValueKind == JsonValueKind.Object,
                State = item.Text("state"),
                Reason = item.Text("reason"),
                Milliseconds = item.Number("execution_ms"),
                ExitCode = (int?)item.Number("exit_code"),
                StartedAt =
                    item.At("started_at").ValueKind == JsonValueKind.String && item.At("started_at").TryGetDateTimeOffset(out var started)
                        ? started
                        : null,
            };
            foreach (var host in item.Items("hosts"))
                _steps[(int)number].Hosts[host.Text("host")] = HostResult.HasFailed(host) ? "failed" : host.Text("state");
        }
    }

    /// <summary>Applies an event. Returns false if the event was already applied.</summary>
    internal bool Apply(JsonElement envelope)
    {
        if (envelope.Number("event_id") is not { } id || id <= LastEvent) return false;
        LastEvent = id;
        var kind = envelope.Text("event");
        var payload = envelope.At("payload");
        ApplyToSession(kind, envelope, payload);
        if (envelope.Number("step_number") is { } number) ApplyToStep(Step((int)number), kind, envelope, payload);
        foreach (var waiting in kind is "approval.requested" or "approval.resolved" ? payload.Items("step_numbers") : [])
        {
            if (!waiting.TryGetInt32(out var step)) continue;
            Step(step).State = kind == "approval.requested" ? "awaiting_approval" : payload.IsTrue("approved") ? "approved" : "pending";
        }
        return true;
    }

    internal WatchedStep Step(int number)
    {
        if (!_steps.TryGetValue(number, out var step)) _steps[number] = step = new WatchedStep { Number = number, Name = "", Phase = "" };
        return step;
    }

    /// <summary>Formats the session's outcome as one line, followed by the available actions if the session is paused.</summary>
    internal string Verdict()
    {
        var steps = _steps.Values.Count(s => s.State == "succeeded");
        var skipped = _steps.Values.Count(s => s.State == "skipped") is > 0 and var number ? $", {number} skipped" : "";
        var reason = Reason.Length > 0 ? $" ({Reason})" : "";
        var by = StoppedBy.Length > 0 && State is "paused" or "cancelled" ? " by " + StoppedBy : "";
        var next = string.Concat(WaysOn.Select(line => "\n" + line));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"run {Id} {StateNames.FormatRun(State)}{reason}{by}, {steps} of {_steps.Count} steps succeeded{skipped}{(Detail.Length > 0 ? ": " + Detail : "")}{next}"
        );
    }

    /// <summary>The commands that the user can run to continue the paused session, from the last snapshot.</summary>
    internal IReadOnlyList<string> WaysOn { get; private set; } = [];

    /// <summary>Warnings about credentials that may still be valid, from the last snapshot.</summary>
    internal IReadOnlyList<string> LeaseWarnings { get; private set; } = [];

    /// <summary>Whether the session is paused until a person answers a manual step or manual rollback.</summary>
    internal bool Asks => State == "paused" && (_asksToUndo || (Reason.Length == 0 && Next is { Asks: true }));

    private WatchedStep? Next => _steps.Values.FirstOrDefault(s => s.Number >= _current && s.State is "pending" or "approved" or "awaiting_approval");

    // Resets the state before events are replayed, so that later results do not appear early.
    private void Rewind()
    {
        (State, Reason, Detail, StoppedBy, Worker, WaysOn, _current, _asksToUndo) = ("", "", "", "", "", [], 1, false);
        foreach (var step in _steps.Values)
        {
            foreach (var host in step.Hosts.Keys) step.Hosts[host] = "pending";
        }
        foreach (var step in _steps.Values)
            (step.State, step.Reason, step.Milliseconds, step.ExitCode, step.StartedAt) = ("pending", "", null, null, null);
    }

    private void ApplyToSession(string kind, JsonElement envelope, JsonElement payload)
    {
        var known = kind switch
        {
            "session.completed" => "completed",
            "session.failed" => "failed",
            "session.cancelled" => "cancelled",
            "session.paused" => "paused",
            "session.queued" => "queued",
            "session.assigned" => "assigning_worker",
            "approval.requested" => "waiting_for_approval",
            "execution.step.started" => "executing",
            "execution.rollback.started" => "rollback",
            _ => null,
        };
        // For session-level events, the state in the payload takes precedence.
        if (kind.StartsWith("session.", StringComparison.Ordinal) && payload.Text("to") is { Length: > 0 } to) known = to;
        if (payload.Number("next_step") is { } next) _current = next;
        if (known is null) return;
        (State, StoppedBy, Detail, WaysOn) = (known, "", kind.StartsWith("session.", StringComparison.Ordinal) ? payload.Text("detail") : "", []);
        _asksToUndo = kind == "session.paused" && payload.IsTrue("is_rollback");
        Reason = kind is "session.failed" or "session.cancelled" or "session.paused" ? payload.Text("reason") : "";
        if (kind == "session.assigned") Worker = payload.Text("worker_id") is { Length: > 0 } worker ? worker : envelope.Text("meta.worker_id");
    }

    private void ApplyToStep(WatchedStep step, string kind, JsonElement envelope, JsonElement payload)
    {
        if (kind is "execution.step.started" or "execution.step.failed" or "execution.step.retrying") _current = step.Number;
        switch (kind)
        {
            case "execution.step.started":
                (step.State, step.Reason, step.Milliseconds, step.ExitCode) = ("running", "", null, null);
                step.StartedAt =
                    envelope.At("timestamp") is { ValueKind: JsonValueKind.String } time && time.TryGetDateTimeOffset(out var started)
                        ? started
                        : null;
                break;
            case "execution.step.completed":
                _current = step.Number + 1;
                (step.State, step.Milliseconds, step.ExitCode) = ("succeeded", payload.Number("execution_ms"), (int?)payload.Number("exit_code"));
                break;
            case "execution.step.failed":
                (step.State, step.Milliseconds, step.ExitCode) = ("failed", payload.Number("execution_ms"), (int?)payload.Number("exit_code"));
                step.Reason = payload.Text("reason");
                break;
            case "execution.step.retrying":
                (step.State, step.Reason) = ("pending", "");
                break;
            case "execution.step.skipped":
                step.State = "skipped";
                break;
            case "execution.step.hosts":
                foreach (var host in payload.Items("hosts"))
                {
                    var state = host.Text("state");
                    if (!payload.IsTrue("is_rollback")) step.Hosts[host.Text("host")] = state;
                    else if (state == "succeeded" && step.Hosts.GetValueOrDefault(host.Text("host")) != "failed")
                        step.Hosts[host.Text("host")] = "rolled_back";
                }
                break;
            case "execution.rollback.completed" when payload.Text("outcome") is "" or "succeeded":
                step.State = "rolled_back";
                break;
        }
    }
}
