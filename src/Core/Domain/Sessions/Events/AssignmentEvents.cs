using System.Text.Json.Serialization;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>Recorded when a run is assigned to a worker.</summary>
internal sealed record SessionAssigned : ReasonedEvent
{
    public override string Type => EventTypes.SessionAssigned;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }

    /// <summary>
    /// A counter that increases each time the run is assigned to a worker. The counter distinguishes this assignment from earlier ones.
    /// </summary>
    public required int Attempt { get; init; }
    public required TransportChannel TransportChannel { get; init; }
    public required DateTimeOffset AckBy { get; init; }

    /// <summary>True if the worker supports pausing a multi-host step between one host and the next.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StopsBetweenHosts { get; init; }

    /// <summary>Whether the run has estimates, and the worker can perform them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CanEstimate { get; init; }

    /// <summary>The worker's network segment and the other eligible workers, if the run may have to move to reach its targets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WorkerChoice? Choice { get; init; }

    /// <summary>The limits of the worker's container, if they apply instead of a control group for each step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ContainerLimits { get; init; }

    /// <summary>The worker's version, if the run has previews.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WorkerRelease { get; init; }
}

/// <summary>A run's move from one worker to another that may reach its targets.</summary>
/// <param name="From">The worker that the run leaves.</param>
/// <param name="Unreached">The targets that this worker could not connect to.</param>
/// <param name="Candidates">The workers to try next. Empty if any worker of the segment will do.</param>
/// <param name="Segment">The network segment that the next worker must be in, or null.</param>
internal sealed record WorkerMove(WorkerId From, ImmutableArray<string> Unreached, ImmutableArray<WorkerId> Candidates, string? Segment)
{
    /// <summary>For a run with changes, the targets that this worker did connect to.</summary>
    public ImmutableArray<string> Reached { get; init; } = [];

    /// <summary>The hosts that this worker has left out, because the next one is known to reach them.</summary>
    public ImmutableArray<string> Expected { get; init; } = [];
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

/// <summary>Recorded when an attempt to assign a run to a worker fails. The run then either returns to the queue or ends.</summary>
internal sealed record SessionAssignmentFailed : MovingEvent
{
    public override string Type => EventTypes.SessionAssignmentFailed;
    public required WorkerId WorkerId { get; init; }
    public required AssignmentId AssignmentId { get; init; }
    public required int Attempt { get; init; }
    public required AssignmentFailure Reason { get; init; }

    /// <summary>The number of attempts to assign the run so far.</summary>
    public required int RetryCount { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<PreflightCheck>? Checks { get; init; }

    /// <summary>When the next attempt starts, or null if no attempts remain.</summary>
    public DateTimeOffset? NextTryAt { get; init; }

    /// <summary>When the run will time out if it is still waiting for a worker, or null if no attempts remain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? GiveUpAt { get; init; }
}

/// <summary>Recorded when a run loses its worker, for example because the worker disconnected or restarted.</summary>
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
    /// Why the run lost its worker: <c>lost</c> (contact with the worker was lost), <c>unresponsive</c> (the worker did not report a result in
    /// time) or <c>restarted</c> (the worker restarted, so the step's outcome is unknown). If the run was waiting for a person, the reason can
    /// also be <c>stopped</c> (the worker was shut down) or <c>released</c> (another run needed the worker, or the worker was no longer handling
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

/// <summary>
/// Recorded when a worker that had lost contact with the server reconnects and reports the outcome of the step that it was running.
/// </summary>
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

    /// <summary>The outcome on each host. Present only if the run has made no progress since the server lost contact with the worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>True if the worker restarted and confirmed that none of the step's processes are still running on its machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ProcessesStopped { get; init; }

    /// <summary>The worker's new version, if it was upgraded and the run has previews.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WorkerRelease { get; init; }
}
