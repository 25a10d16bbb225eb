using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>The run was assigned to a worker, which must acknowledge it by <c>ack_by</c>.</summary>
internal sealed record SessionAssigned : ReasonedEvent
{
    public override string Type => EventTypes.SessionAssigned;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>Fencing token that increases with each assignment of the run.</summary>
    public required int Attempt { get; init; }
    public required TransportChannel TransportChannel { get; init; }
    public required DateTimeOffset AckBy { get; init; }

    /// <summary>True if the worker can stop a step between hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StopsBetweenHosts { get; init; }
}

/// <summary>The reason that an assignment failed.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AssignmentFailure>))]
internal enum AssignmentFailure
{
    /// <summary>The worker did not acknowledge the assignment in time.</summary>
    NoAck,

    /// <summary>The worker refused the assignment.</summary>
    Refused,

    /// <summary>The worker's pre-flight check failed or was not reported in time.</summary>
    AssignmentError,

    /// <summary>The worker was lost before it became ready.</summary>
    WorkerLost,
}

/// <summary>An assignment failed. The run is queued again, or the next event ends it.</summary>
internal sealed record SessionAssignmentFailed : MovingEvent
{
    public override string Type => EventTypes.SessionAssignmentFailed;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }
    public required int Attempt { get; init; }
    public required AssignmentFailure Reason { get; init; }

    /// <summary>Number of assignment attempts so far.</summary>
    public required int RetryCount { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<PreflightCheck>? Checks { get; init; }

    /// <summary>When the next attempt starts, or null after the last attempt.</summary>
    public DateTimeOffset? NextTryAt { get; init; }

    /// <summary>When the run times out in the queue, or null after the last attempt.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? GiveUpAt { get; init; }
}

/// <summary>The worker was lost. If <c>fenced</c> is true, its assignment has ended and its later results for this run are rejected.</summary>
internal sealed record WorkerLost : SessionEvent
{
    /// <summary>The reason recorded when the worker was shut down.</summary>
    public const string StoppedReason = "stopped";

    /// <summary>
    /// The reason recorded when the run released its worker, because another run needed the slot or the worker no longer had this run.
    /// </summary>
    public const string ReleasedReason = "released";

    public override string Type => EventTypes.WorkerLost;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>
    /// <c>lost</c>, <c>unresponsive</c> (the result timed out) or <c>restarted</c> (the step's outcome is unknown). While the run is waiting for a
    /// person, it can also be <c>stopped</c> (the worker was shut down) or <c>released</c> (another run needed the slot, or the worker no longer had
    /// this run).
    /// </summary>
    public required string Reason { get; init; }
    public required bool Fenced { get; init; }

    /// <summary>True if the worker stopped responding during a step without closing its connection. The step may still be running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Silent { get; init; }

    /// <summary>True if the worker restarted and confirmed that none of the step's processes are still running on its machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProcessesStopped { get; init; }

    /// <summary>Returns true if the loss is not a failure: the run was only waiting, and its worker was shut down or released.</summary>
    internal bool IsPlannedRelease() => Reason is StoppedReason or ReleasedReason;
}

/// <summary>A lost worker reconnected and reported the outcome of its step.</summary>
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

    /// <summary>The outcome on each host. Present only if the run has not continued in the meantime.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>True if the worker restarted and confirmed that none of the step's processes are still running on its machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProcessesStopped { get; init; }
}
