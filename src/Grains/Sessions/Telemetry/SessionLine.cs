using System.Collections;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>
/// One event of a session as one log record with the fields, those that it has. Levels are the spec's too: INFO for transitions, DEBUG for output and
/// what moves nothing, WARN for retries and losses, ERROR for failures. Never a command's text, its output or anybody's words: ids, names and digests
/// only.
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
        // What a loss ends happened on the worker that the session no longer has.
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

    /// <summary>Writes the event, if its level is asked for.</summary>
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

    // A code, never an operator's words.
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
