using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>A worker was chosen and must acknowledge by <see cref="AckBy"/>.</summary>
internal sealed record SessionAssigned : ReasonedEvent
{
    public override string Type => EventTypes.SessionAssigned;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>The fence: rises with every assignment of the session.</summary>
    public required int Attempt { get; init; }
    public required TransportChannel TransportChannel { get; init; }
    public required DateTimeOffset AckBy { get; init; }

    /// <summary>The worker can stop a step between its hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StopsBetweenHosts { get; init; }
}

/// <summary>Why an assignment came to nothing.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AssignmentFailure>))]
internal enum AssignmentFailure
{
    /// <summary>No ACK in time.</summary>
    NoAck,

    /// <summary>The worker said no.</summary>
    Refused,

    /// <summary>Its pre-flight failed, or was not reported in time.</summary>
    AssignmentError,

    /// <summary>It was lost before it was ready.</summary>
    WorkerLost,
}

/// <summary>An assignment failed. The session is queued again, or the next event ends it.</summary>
internal sealed record SessionAssignmentFailed : MovingEvent
{
    public override string Type => EventTypes.SessionAssignmentFailed;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }
    public required int Attempt { get; init; }
    public required AssignmentFailure Reason { get; init; }

    /// <summary>Attempts used so far.</summary>
    public required int RetryCount { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<PreflightCheck>? Checks { get; init; }

    /// <summary>When the next attempt starts; null after the last one.</summary>
    public DateTimeOffset? NextTryAt { get; init; }

    /// <summary>When the session leaves the queue; null after the last attempt.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? GiveUpAt { get; init; }
}

/// <summary>
/// The worker is gone, or (<see cref="Fenced"/>) so far out of reach that it may do nothing more for this session: its assignment ends and its
/// results are refused from now on.
/// </summary>
internal sealed record WorkerLost : SessionEvent
{
    /// <summary>The reason when a worker was told to stop.</summary>
    public const string Stopped = "stopped";

    /// <summary>The reason when the session gave its worker up, because another one needed the place or the worker had lost this one.</summary>
    public const string Released = "released";

    public override string Type => EventTypes.WorkerLost;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>
    /// <c>lost</c>, <c>unresponsive</c> (no result in time) or <c>restarted</c> (the step's outcome is unknown). While the session waits for people
    /// also <c>stopped</c> (the worker was told to) or <c>released</c> (another session needed the place, or the worker had lost this one).
    /// </summary>
    public required string Reason { get; init; }
    public required bool Fenced { get; init; }

    /// <summary>The worker stopped answering during a step without closing its connection, so the step may still be running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Silent { get; init; }

    /// <summary>The worker restarted and confirmed that no process of the step is left on its machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProcessesStopped { get; init; }

    /// <summary>Whether nothing is wrong: the session only waited, and its worker was wanted for something else.</summary>
    internal bool IsPlanned() => Reason is Stopped or Released;
}

/// <summary>A lost worker is back, and reports the outcome of the step that it ran.</summary>
internal sealed record WorkerRecovered : SessionEvent
{
    public override string Type => EventTypes.WorkerRecovered;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepOutcome? Outcome { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExitCode { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>What became of the step's hosts, while nothing has gone on without knowing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>The worker restarted and confirmed that no process of the step is left on its machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProcessesStopped { get; init; }
}
