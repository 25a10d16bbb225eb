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
internal sealed class SessionEventLogRecord : IReadOnlyList<KeyValuePair<string, object?>>
{
    private static readonly EventId Id = new(2010, "SessionEvent");
    private readonly List<KeyValuePair<string, object?>> _fields = new(16);
    private readonly string _message;

    private SessionEventLogRecord(Session? before, Session session, SessionEvent sessionEvent)
    {
        void AddField(string name, object? value)
        {
            if (value is not null) _fields.Add(new(name, value));
        }

        var step = sessionEvent.Step is { } number && number <= session.Plan.Steps.Length ? session.Plan.Steps[number - 1] : null;
        AddField("event_type", sessionEvent.Type);
        AddField("tenant_id", session.Tenant.Value);
        AddField("session_id", session.Id.Value);
        // After a worker is lost the session no longer has one, so fall back to the previous worker.
        AddField("worker_id", sessionEvent.AssignedWorker ?? (session.Placement.Worker ?? before?.Placement.Worker)?.Value);
        AddField("step_number", sessionEvent.Step);
        AddField("sandbox_profile", session.Plan.SandboxProfile);
        AddField("command_hash", step?.Digest);
        AddField("blast_radius", step?.BlastRadius.ToWireName());
        AddField("approval_id", (sessionEvent as GateEvent)?.ApprovalId.Value);
        AddField("trace_id", session.TraceId);
        var transition = sessionEvent as MovingEvent;
        if (transition?.To is { } to)
        {
            AddField("from", transition.From?.ToWireName() ?? "none");
            AddField("to", to.ToWireName());
        }

        AddField("reason", GetReasonCode(sessionEvent));

        if (sessionEvent is RunEnded end)
        {
            AddField("outcome", end.Outcome.ToWireName());
            AddField("execution_ms", end.ExecutionMs);
        }

        _message = transition?.To is { } state ? $"{sessionEvent.Type}: session {session.Id.Value} is {state.ToWireName()}"
            : sessionEvent.Step is null ? $"{sessionEvent.Type}: session {session.Id.Value}"
            : $"{sessionEvent.Type}: session {session.Id.Value} step {sessionEvent.Step}";
    }

    public int Count => _fields.Count;

    public KeyValuePair<string, object?> this[int index] => _fields[index];

    /// <summary>Logs the event if its log level is enabled.</summary>
    public static void LogEvent(ILogger log, in CommittedTurn turn, SessionEvent sessionEvent)
    {
        var level = GetLogLevel(sessionEvent);
        if (log.IsEnabled(level))
            log.Log(level, Id, new SessionEventLogRecord(turn.Before, turn.After, sessionEvent), null, static (line, _) => line.ToString());
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => _message;

    internal static LogLevel GetLogLevel(SessionEvent sessionEvent) =>
        sessionEvent switch
        {
            WorkerLost lost when lost.IsPlannedRelease() => LogLevel.Information,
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
    private static string? GetReasonCode(SessionEvent sessionEvent) => sessionEvent switch
    {
        StepFailed failed => failed.Reason.ToWireName(),
        StepRetrying { Reason: { } last } => last.ToWireName(),
        SessionAssignmentFailed failed => failed.Reason.ToWireName(),
        ApprovalExpired expired => expired.Reason,
        MovingEvent { To: not null, StateReason: { } reason } => reason.ToWireName(),
        _ => null,
    };
}
