using System.Collections;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>
/// The structured log record for one session event. Levels follow the spec: INFO for transitions, DEBUG for output and events that change
/// no state, WARN for retries and losses, ERROR for failures. It contains only IDs, names and digests, never command text, output or
/// user-written text.
/// </summary>
internal sealed class SessionLine : IReadOnlyList<KeyValuePair<string, object?>>
{
    private static readonly EventId Id = new(2010, "SessionEvent");
    private readonly List<KeyValuePair<string, object?>> _fields = new(16);
    private readonly string _message;

    private SessionLine(Session? before, Session session, SessionEvent happened)
    {
        void Add(string name, object? value)
        {
            if (value is not null) _fields.Add(new(name, value));
        }

        var step = happened.Step is { } number && number <= session.Plan.Steps.Length ? session.Plan.Steps[number - 1] : null;
        Add("event_type", happened.Type);
        Add("tenant_id", session.Tenant.Value);
        Add("session_id", session.Id.Value);
        // After a worker is lost the session no longer has one, so fall back to the previous worker.
        Add("worker_id", happened.Holder ?? (session.Placement.Worker ?? before?.Placement.Worker)?.Value);
        Add("step_number", happened.Step);
        Add("sandbox_profile", session.Plan.SandboxProfile);
        Add("command_hash", step?.Digest);
        Add("blast_radius", step?.BlastRadius.WireName());
        Add("approval_id", (happened as GateEvent)?.ApprovalId.Value);
        Add("trace_id", session.TraceId);
        var moving = happened as MovingEvent;
        if (moving?.To is { } to)
        {
            Add("from", moving.From?.WireName() ?? "none");
            Add("to", to.WireName());
        }

        Add("reason", ReasonOf(happened));

        if (happened is RunEnded end)
        {
            Add("outcome", end.Outcome.WireName());
            Add("execution_ms", end.ExecutionMs);
        }

        _message = moving?.To is { } state ? $"{happened.Type}: session {session.Id.Value} is {state.WireName()}"
            : happened.Step is null ? $"{happened.Type}: session {session.Id.Value}"
            : $"{happened.Type}: session {session.Id.Value} step {happened.Step}";
    }

    public int Count => _fields.Count;

    public KeyValuePair<string, object?> this[int index] => _fields[index];

    /// <summary>Logs the event if its log level is enabled.</summary>
    public static void Write(ILogger log, in CommittedTurn turn, SessionEvent happened)
    {
        var level = LevelOf(happened);
        if (log.IsEnabled(level)) log.Log(level, Id, new SessionLine(turn.Before, turn.After, happened), null, static (line, _) => line.ToString());
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => _message;

    internal static LogLevel LevelOf(SessionEvent happened) =>
        happened switch
        {
            WorkerLost lost when lost.IsPlanned() => LogLevel.Information,
            StepFailed { Reason: StepReason.Cancelled } => LogLevel.Information,
            SessionFailed or StepFailed or RollbackCompleted { Outcome: not StepOutcome.Succeeded } => LogLevel.Error,
            SessionAssignmentFailed
            or StepRetrying
            or ApprovalExpired
            or WorkerLost
            or PolicyDecided { Verdict: Cavra.Actors.Policy.Verdict.Deny }
            or SessionPaused { Reason: not null } => LogLevel.Warning,
            MovingEvent { To: not null } or StepCompleted or RollbackStarted or RollbackCompleted or WorkerRecovered or SessionDirective =>
                LogLevel.Information,
            _ => LogLevel.Debug,
        };

    // Returns only reason codes, never text that an operator wrote.
    private static string? ReasonOf(SessionEvent happened) => happened switch
    {
        StepFailed failed => failed.Reason.WireName(),
        StepRetrying { Reason: { } last } => last.WireName(),
        SessionAssignmentFailed failed => failed.Reason.WireName(),
        ApprovalExpired expired => expired.Reason,
        MovingEvent { To: not null, StateReason: { } why } => why.WireName(),
        _ => null,
    };
}
