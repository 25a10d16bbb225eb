using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>The client-side state of a step in a watched session.</summary>
internal sealed class WatchedStep
{
    private bool _runsInSandbox;
    private bool _isSandboxNamed;

    internal required int Number { get; init; }

    internal string Name { get; set; } = "";

    internal string Phase { get; set; } = "";

    /// <summary>The step's display name. Empty if the step is shown by its number.</summary>
    internal string Label { get; private set; } = "";

    /// <summary>Whether Cavra added the step to preview or check a later one.</summary>
    internal bool IsGenerated { get; private set; }

    internal long? ServesStep { get; private set; }
    internal string Mention => Label.Length > 0 ? Label : $"step {Number}";
    internal string Heading => Label.Length > 0 ? Label : $"step {Number} {Name}";

    /// <summary>Whether this is a manual step, which a person performs and confirms.</summary>
    internal bool IsManual { get; private set; }

    internal string State { get; set; } = "pending";

    internal string Reason { get; set; } = "";

    internal long? DurationMs { get; set; }

    internal int? ExitCode { get; set; }

    internal DateTimeOffset? StartedAt { get; set; }

    /// <summary>The step's state on each host. A host that failed stays failed after its rollback.</summary>
    internal Dictionary<string, string> HostStates { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of hosts, including those that the brief form omitted and that no event has mentioned yet.</summary>
    internal int HostCount { get => Math.Max(field, HostStates.Count); private set; }

    /// <summary>The length of the longest host name.</summary>
    internal int MaxHostNameLength => HostStates.Keys.Select(h => h.Length).DefaultIfEmpty().Max();

    /// <summary>Formats progress such as "3 of 5 hosts, 1 failed". Returns an empty string if the step has fewer than two hosts.</summary>
    internal string FormatHostProgress()
    {
        if (HostCount < 2) return "";
        var failed = HostStates.Values.Count(s => s == "failed");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{HostStates.Values.Count(s => s is "succeeded" or "rolled_back")} of {HostCount} hosts{(failed > 0 ? $", {failed} failed" : "")}"
        );
    }

    /// <summary>Copies the fields that never change from a step in an API response.</summary>
    internal void LoadDefinition(StepView item)
    {
        Name = item.Name;
        Label = item.Label;
        IsGenerated = item.IsGenerated();
        ServesStep = item.ServesStep;
        Phase = item.Phase;
        IsManual = item.Ask.Exists;
        _runsInSandbox = item.RunsInSandbox();
        HostCount = (int)item.HostCounts.Total;
        foreach (var host in item.Hosts) HostStates.TryAdd(host.Host, "pending");
    }

    /// <summary>Returns true once, before the first output of a step that runs in the worker's sandbox.</summary>
    internal bool TryTakeSandboxNotice() => _runsInSandbox && !Interlocked.Exchange(ref _isSandboxNamed, true);

    /// <summary>Copies the state and result from a step in an API response.</summary>
    internal void LoadResult(StepView item)
    {
        State = item.State;
        Reason = item.Reason;
        DurationMs = item.ExecutionMs;
        ExitCode = (int?)item.ExitCode;
        StartedAt = item.StartedAt;
        foreach (var host in item.Hosts)
            HostStates[host.Host] = HostResultFormatter.HasFailed(host) ? "failed" : host.State;
    }

    /// <summary>Sets the state and clears the result of any earlier attempt.</summary>
    internal void Reset(string state, DateTimeOffset? startedAt = null)
    {
        State = state;
        Reason = "";
        DurationMs = null;
        ExitCode = null;
        StartedAt = startedAt;
    }
}

/// <summary>The client-side state of a watched session: the last snapshot from the API, updated by later events.</summary>
internal sealed class WatchedSession
{
    private readonly SortedDictionary<int, WatchedStep> _steps = [];
    private readonly bool _isReplaying;
    private readonly long _lastPastEventId;
    private bool _awaitsManualRollback;
    private string? _resultHint;
    private long _ownCount;

    // The step counts of a large run's latest snapshot. Null once a later event has been applied.
    private IReadOnlyList<StepsInState>? _totals;

    internal WatchedSession(SessionView session, long since)
    {
        Id = session.SessionId > 0 ? session.SessionId : throw new CliFailureException("the server's response has no session_id.");
        LastEventId = since;
        LoadSnapshot(session);
        _isReplaying = session.LastEventSeq > since;
        _lastPastEventId = session.LastEventSeq;
        if (_isReplaying) ResetForReplay();
    }

    internal long Id { get; }

    internal string State { get; private set; } = "";

    internal string Reason { get; private set; } = "";

    internal string Detail { get; private set; } = "";

    /// <summary>The user who paused or canceled the session.</summary>
    internal string StoppedBy { get; private set; } = "";

    internal string WorkerId { get; private set; } = "";

    /// <summary>The ID of the last event that was applied.</summary>
    internal long LastEventId { get; private set; }

    internal IEnumerable<WatchedStep> Steps => _steps.Values;

    internal int StepCount => _steps.Count;

    internal bool IsNumbered { get; private set; }
    internal bool HasOneStep => _ownCount == 1;
    internal long CurrentStep { get; private set; } = 1;

    /// <summary>Whether the last snapshot omitted some steps or hosts.</summary>
    internal bool IsExcerpt { get; private set; }

    /// <summary>Whether a large run has more events that occurred before the watch started.</summary>
    internal bool IsCatchingUp => IsExcerpt && LastEventId < _lastPastEventId;

    /// <summary>The server's account of a failure, from the last snapshot. It omits the error, which the events have shown.</summary>
    private string Cause { get; set; } = "";

    internal string? UndoHint { get; private set; }

    /// <summary>Whether the last snapshot was paused at a failed health check.</summary>
    internal bool IsAtHealthCheck { get; private set; }

    internal bool HasEnded => State is "completed" or "failed" or "cancelled";

    /// <summary>Replaces the current state with a session snapshot from the API.</summary>
    internal void LoadSnapshot(SessionView session)
    {
        State = session.State;
        Reason = session.Reason;
        Detail = session.Detail;
        var cause = session.Recap.Cause;
        Cause = cause.By.Length > 0 ? RunRecordPrinter.FormatCause(cause, cause.By) : cause.Heading;
        StoppedBy = session.StoppedBy;
        WorkerId = session.WorkerId;
        _resultHint = RunResultCommand.FormatHint(session);
        UndoHint = NextActionFormatter.FormatUndoHint(session);
        IsAtHealthCheck = session.Directives.Any(directive => directive.IsHealthCheck);
        LeaseWarnings = [.. CredentialLeasesCommand.FormatLeaseGapWarnings(session)];
        NextActionHints = [.. Runs.NextActionFormatter.FormatNextActions(session)];
        CurrentStep = session.CurrentStep ?? 1;
        _awaitsManualRollback = session.Steps.Any(s => s.Rollback.State == "pending");
        IsExcerpt = BriefResponseReader.IsExcerpt(session);
        _totals = IsExcerpt ? session.Summary.ReadOwnTotals() : null;
        _ownCount = _totals?.Sum(total => total.Count) ?? session.Steps.Count(step => !step.IsGenerated());
        IsNumbered = session.IsNumbered();
        for (var number = 1; IsExcerpt && number <= session.Summary.StepCount; number++) GetOrAddStep(number);
        foreach (var item in session.Steps)
        {
            var step = GetOrAddStep((int)item.StepNumber);
            step.LoadDefinition(item);
            step.LoadResult(item);
        }
    }

    /// <summary>Adds steps that the brief form omitted. During a replay, their results come from the events instead.</summary>
    internal void AddStepDetails(IEnumerable<StepView> items)
    {
        foreach (var item in items)
        {
            var step = GetOrAddStep((int)item.StepNumber);
            step.LoadDefinition(item);
            if (!_isReplaying && step.State == "pending") step.LoadResult(item);
        }
    }

    /// <summary>Applies an event. Returns false if the event was already applied.</summary>
    internal bool TryApplyEvent(SessionEvent envelope)
    {
        if (envelope.EventId <= LastEventId) return false;
        LastEventId = envelope.EventId;
        _totals = null;
        Cause = "";
        var kind = envelope.Event;
        var payload = envelope.Payload;
        ApplyToSession(kind, envelope, payload);
        if (envelope.StepNumber is { } number) ApplyToStep(GetOrAddStep((int)number), kind, envelope, payload);
        foreach (var stepNumber in kind is "approval.requested" or "approval.resolved" ? payload.StepNumbers : [])
            GetOrAddStep((int)stepNumber).State = kind == "approval.requested" ? "awaiting_approval" : payload.Approved ? "approved" : "pending";
        return true;
    }

    internal WatchedStep GetOrAddStep(int number)
    {
        if (!_steps.TryGetValue(number, out var step)) _steps[number] = step = new WatchedStep { Number = number };
        return step;
    }

    /// <summary>Prints the session's outcome as one line, followed by a line for each available action if the session is paused.</summary>
    internal void PrintSummary(Action<string> printLine)
    {
        if (Cause.Length > 0) printLine(Cause);
        var skipped = CountSteps("skipped") is > 0 and var number ? $", {number} skipped" : "";
        var reason = Reason.Length > 0 ? $" ({Reason})" : "";
        var stoppedBySuffix = StoppedBy.Length > 0 && State is "paused" or "cancelled" ? " by " + StoppedBy : "";
        var counts = HasOneStep && skipped.Length == 0 ? "" : FormatCounts() + skipped;
        var detail = Detail.Length > 0 ? ": " + Detail : "";
        printLine($"run {Id} {StateNameFormatter.FormatSessionState(State)}{reason}{stoppedBySuffix}{counts}{detail}");
        foreach (var hint in NextActionHints.Prepend(_resultHint).Append(UndoHint).OfType<string>()) printLine(hint);
    }

    /// <summary>A step that was rolled back had succeeded before, unless it has kept the reason of a failure.</summary>
    private string FormatCounts()
    {
        var rolledBack = CountSteps("rolled_back");
        var succeeded = CountSteps("succeeded") + rolledBack - CountedSteps.Count(step => step is { State: "rolled_back", Reason.Length: > 0 });
        return $", {succeeded} of {_ownCount} steps succeeded{(rolledBack > 0 ? $", {rolledBack} rolled back" : "")}";
    }

    private long CountSteps(string state) =>
        _totals?.Where(total => total.State == state).Sum(total => total.Count) ?? CountedSteps.Count(s => s.State == state);

    private IEnumerable<WatchedStep> CountedSteps => _steps.Values.Where(step => !step.IsGenerated);

    /// <summary>The commands that the user can run to continue the paused session, from the last snapshot.</summary>
    internal IReadOnlyList<string> NextActionHints { get; private set; } = [];

    /// <summary>Warnings about credentials that may still be valid, from the last snapshot.</summary>
    internal IReadOnlyList<string> LeaseWarnings { get; private set; } = [];

    /// <summary>Whether the session is paused until a person answers a manual step or manual rollback.</summary>
    internal bool IsAwaitingAnswer => State == "paused" && (_awaitsManualRollback || (Reason.Length == 0 && NextPendingStep is { IsManual: true }));

    private WatchedStep? NextPendingStep =>
        _steps.Values.FirstOrDefault(s => s.Number >= CurrentStep && s.State is "pending" or "approved" or "awaiting_approval");

    // Resets the state before events are replayed, so that later results do not appear early.
    private void ResetForReplay()
    {
        State = "";
        Reason = "";
        Detail = "";
        StoppedBy = "";
        WorkerId = "";
        NextActionHints = [];
        CurrentStep = 1;
        _awaitsManualRollback = false;
        foreach (var step in _steps.Values)
        {
            step.Reset("pending");
            foreach (var host in step.HostStates.Keys) step.HostStates[host] = "pending";
        }
    }

    private void ApplyToSession(string kind, SessionEvent envelope, SessionEventPayload payload)
    {
        var newState = kind switch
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
        if (kind.StartsWith("session.", StringComparison.Ordinal) && payload.To is { Length: > 0 } targetState) newState = targetState;
        if (payload.NextStep is { } next) CurrentStep = next;
        if (newState is null) return;
        State = newState;
        StoppedBy = "";
        Detail = kind.StartsWith("session.", StringComparison.Ordinal) ? payload.Detail : "";
        NextActionHints = [];
        _awaitsManualRollback = kind == "session.paused" && payload.IsRollback;
        Reason = kind is "session.failed" or "session.cancelled" or "session.paused" ? payload.Reason : "";
        if (kind == "session.assigned")
            WorkerId = payload.WorkerId is { Length: > 0 } worker ? worker : envelope.Meta.WorkerId;
    }

    private void ApplyToStep(WatchedStep step, string kind, SessionEvent envelope, SessionEventPayload payload)
    {
        if (kind is "execution.step.started" or "execution.step.failed" or "execution.step.retrying") CurrentStep = step.Number;
        switch (kind)
        {
            case "execution.step.started":
                step.Reset("running", envelope.Timestamp);
                break;
            case "execution.step.items" when payload.Items is [{ State: not "running" }, ..] && step.State == "running":
                step.State = "pending";
                break;
            case "execution.step.completed":
                CurrentStep = step.Number + 1;
                step.State = "succeeded";
                step.DurationMs = payload.ExecutionMs;
                step.ExitCode = (int?)payload.ExitCode;
                break;
            case "execution.step.failed":
                step.State = "failed";
                step.Reason = payload.Reason;
                step.DurationMs = payload.ExecutionMs;
                step.ExitCode = (int?)payload.ExitCode;
                break;
            case "execution.step.retrying":
                step.State = "pending";
                step.Reason = "";
                break;
            case "execution.step.skipped":
                step.State = "skipped";
                break;
            case "execution.step.hosts":
                foreach (var host in payload.Hosts)
                {
                    var state = host.State;
                    if (!payload.IsRollback) step.HostStates[host.Host] = state;
                    else if (state == "succeeded" && step.HostStates.GetValueOrDefault(host.Host) != "failed")
                        step.HostStates[host.Host] = "rolled_back";
                }
                break;
            case "execution.rollback.completed" when payload.Outcome is "" or "succeeded":
                step.State = "rolled_back";
                break;
        }
    }
}
