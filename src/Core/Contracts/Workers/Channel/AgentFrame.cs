using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers.Channel;

/// <summary>
/// One message on the worker channel, in either direction. Frames from workers are untrusted input and are validated before they are processed.
/// </summary>
[GenerateSerializer, Alias("cavra.agent-frame"), Immutable]
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type", UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization)]
[JsonDerivedType(typeof(AssignFrame), "session.assign")]
[JsonDerivedType(typeof(CommandFrame), "session.command")]
[JsonDerivedType(typeof(CancelFrame), "session.cancel")]
[JsonDerivedType(typeof(AckFrame), "ack")]
[JsonDerivedType(typeof(OutputAckFrame), "output.ack")]
[JsonDerivedType(typeof(AssignmentAckFrame), "session.ack")]
[JsonDerivedType(typeof(PreflightFrame), "session.preflight")]
[JsonDerivedType(typeof(StepStartedFrame), "step.started")]
[JsonDerivedType(typeof(StepOutputFrame), "step.output")]
[JsonDerivedType(typeof(StepResultFrame), "session.result")]
public abstract record AgentFrame
{
    /// <summary>A message ID that is unique for the sender. The receiver includes this ID in its acknowledgement.</summary>
    [Id(0)] public string? MessageId { get; init; }

    /// <summary>A key that stays the same when an operation is retried, so that the receiver can detect duplicates.</summary>
    [Id(1)] public string? IdempotencyKey { get; init; }

    /// <summary>The W3C trace context, for distributed tracing.</summary>
    [Id(2)] public string? Traceparent { get; init; }
}

/// <summary>A frame that belongs to a run's assignment.</summary>
[GenerateSerializer, Alias("cavra.session-frame"), Immutable]
public abstract record SessionFrame : AgentFrame
{
    /// <summary>The run ID.</summary>
    [Id(0)] public required SessionId SessionId { get; init; }

    /// <summary>The ID of the run's assignment to this worker. The server rejects messages that have the ID of an earlier assignment.</summary>
    [Id(1)] public required AssignmentId AssignmentId { get; init; }

    /// <summary>
    /// The idempotency key of the request that started the run. It appears in assignment, command and result frames, and is omitted if there is
    /// none.
    /// </summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SessionIdempotencyKey { get; init; }
}

/// <summary><c>session.assign</c>, sent to the worker: assigns a run, with its plan, fencing token and acknowledgement deadline.</summary>
[GenerateSerializer, Alias("cavra.assign-frame"), Immutable]
public sealed record AssignFrame : SessionFrame
{
    /// <summary>The number of times that the run has been assigned to a worker, including this time.</summary>
    [Id(0)] public required int Attempt { get; init; }

    /// <summary>The tenant that owns the run.</summary>
    [Id(1)] public required TenantId TenantId { get; init; }

    /// <summary>The ticket that the run is for.</summary>
    [Id(2)] public required string TicketId { get; init; }

    /// <summary>The environment profile, which determines what steps can do.</summary>
    [Id(3)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The runbook's requirements for the worker.</summary>
    [Id(4)] public required WorkerRequirements WorkerRequirements { get; init; }

    /// <summary>The steps to run. Empty if they are compressed, or if the server already sent the same plan on this connection.</summary>
    [Id(5)] public ImmutableArray<PlannedStep> RunbookSteps { get; init; } = [];

    /// <summary>The steps of a large plan as Brotli-compressed JSON, in Base64. Requires the <c>compressed-plans</c> capability.</summary>
    [Id(120), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? CompressedSteps { get; init; }

    /// <summary>The IDs of all credentials that the plan uses. Their values are leased separately for each step attempt.</summary>
    [Id(6)] public ImmutableArray<string> Credentials { get; init; } = [];

    /// <summary>The sandbox profile that every step runs under.</summary>
    [Id(7)] public required string SandboxProfile { get; init; }

    /// <summary>How many milliseconds the server waits for <c>session.ack</c> before it assigns the run to another worker.</summary>
    [Id(8)] public int AckWithinMs { get; init; } = 5000;

    /// <summary>The digest (hash) of the plan. A worker can use it as the key for caching the plan's steps.</summary>
    [Id(9)] public string? PlanDigest { get; init; }

    /// <summary>The runbook ID. The worker needs the runbook's ID, version and digest to verify the digest of each step.</summary>
    [Id(10)] public string? RunbookId { get; init; }

    /// <summary>The runbook's version.</summary>
    [Id(11)] public int RunbookVersion { get; init; }

    /// <summary>The digest of the runbook version.</summary>
    [Id(12)] public string? RunbookDigest { get; init; }

    /// <summary>The approval mode, which determines which commands need approval. Null if the server does not report the mode.</summary>
    [Id(13)] public ValidationMode? ValidationMode { get; init; }

    /// <summary>
    /// The tenant's active policy, in YAML. Sent only to workers with the label <c>policy: accepted</c>, and omitted for the default policy.
    /// </summary>
    [Id(20), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Policy { get; init; }

    /// <summary>Whether <c>preset: team</c> in the worker's own policy file means the whole preset. Omitted if false.</summary>
    [Id(1340), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool UsesWholePreset { get; init; }

    /// <summary>The person who started the run, for the audit log of a cluster or cloud. Omitted if no step uses one.</summary>
    [Id(100), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Requester { get; init; }
}

/// <summary><c>session.command</c>, sent to the worker: runs one step or its rollback.</summary>
[GenerateSerializer, Alias("cavra.command-frame"), Immutable]
public sealed record CommandFrame : SessionFrame
{
    /// <summary>The step's number in the plan.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The attempt number, starting at 1.</summary>
    [Id(1)] public required int Attempt { get; init; }

    /// <summary>The command to run. For a rollback, this is the rollback command.</summary>
    [Id(2)] public required StepCommand Command { get; init; }

    /// <summary>The timeout, the working directory, and whether the command runs in a shell.</summary>
    [Id(3)] public required StepArgs Args { get; init; }

    /// <summary>A token that proves that this attempt of the step was approved. Null if no approval was required.</summary>
    [Id(4)] public string? ApprovalToken { get; init; }

    /// <summary>The step's rollback. Null if it has none.</summary>
    [Id(5)] public CommandRollback? Rollback { get; init; }

    /// <summary>
    /// The digest (hash) of the step as it was approved. A worker that computes the digest itself rejects the command if the two digests differ.
    /// </summary>
    [Id(6)] public required string Digest { get; init; }

    /// <summary>Seconds until the worker kills the process tree.</summary>
    [Id(7)] public required int TimeoutS { get; init; }

    /// <summary>Whether this command rolls back the step.</summary>
    [Id(8)] public bool IsRollback { get; init; }

    /// <summary>The names of the hosts for this attempt, in order. Omitted if the step has no hosts.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Hosts { get; init; }

    /// <summary>
    /// The outputs of earlier steps that the command uses. The worker inserts them into the step's command template and checks that the result
    /// matches <c>command</c>. Omitted if there are none.
    /// </summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>The outputs of earlier steps that have a different value on each host. Omitted if there are none.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostValues> HostValues { get; init; }

    /// <summary>
    /// If true, the worker must pause the step: it lets the command finish on hosts where it is already running, but does not start it anywhere
    /// else. To request a pause, the server resends the current command with this field set. Only workers with the <c>pause-between-hosts</c>
    /// capability receive it.
    /// </summary>
    [Id(12), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Hold { get; init; }

    /// <summary>The variables and working directory that this step inherits from earlier steps. They are included in the digest.</summary>
    [Id(20), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ShellState> ShellState { get; init; }

    /// <summary>For a rollback, the shell variables that were set by the step being rolled back. They are included in the digest.</summary>
    [Id(21), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ShellState> ShellChanges { get; init; }

    /// <summary>The conflict that an automatic rollback may overwrite. A worker that ignores it reports the conflict again.</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? AcceptedConflictId { get; init; }

    /// <summary>Set for a step with an automatic preview or rollback on hosts.</summary>
    [Id(41), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public HostChangeScope? ChangeScope { get; init; }

    /// <summary>For an ad hoc command, the time after which the files that it installs must not have changed.</summary>
    [Id(45), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? ApprovalRequestedAt { get; init; }

    /// <summary>Set if the worker must only inspect the step. It is sent only to workers with the capability <c>estimates</c>.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PreviewEstimate? Estimate { get; init; }

    /// <summary>The server's time when it sent the frame. Set together with the time of the approval request.</summary>
    [Id(46), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? SentAt { get; init; }

    /// <summary>Whether the command is that of one item of the step's loop. The item is among the values. Default: false.</summary>
    [Id(920), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsItem { get; init; }

    /// <summary>The database sessions that approvers saw, as the check of the SQL reported them. Omitted if there are none.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ApprovedSessions { get; init; }
}

/// <summary>A step's rollback.</summary>
/// <param name="Command">The rollback command.</param>
/// <param name="Conditions">The step outcomes that trigger the rollback.</param>
[GenerateSerializer, Alias("cavra.command-rollback"), Immutable]
public sealed record CommandRollback(StepCommand Command, ImmutableArray<string> Conditions);

/// <summary>
/// <c>session.cancel</c>, sent to the worker: kill the process tree, revoke leases and report the result. Also releases the assignment when the
/// run has finished.
/// </summary>
[GenerateSerializer, Alias("cavra.cancel-frame"), Immutable]
public sealed record CancelFrame : SessionFrame
{
    /// <summary>A human-readable reason for the cancellation.</summary>
    [Id(0)] public required string Reason { get; init; }

    /// <summary>
    /// The step to stop. The worker stops only that step and reports its result, and keeps the run's working directory for the rollback that
    /// follows. If null, the worker stops working on the run and deletes the run's data.
    /// </summary>
    [Id(1)] public int? StepNumber { get; init; }

    /// <summary>
    /// If true, the worker keeps the run's working directory for one day, because the run is not finished and may be assigned to this worker
    /// again.
    /// </summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepFiles { get; init; }
}

/// <summary><c>ack</c>, sent in both directions: acknowledges a control frame.</summary>
[GenerateSerializer, Alias("cavra.ack-frame"), Immutable]
public sealed record AckFrame : AgentFrame
{
    /// <summary>A stable error code, such as <c>stale_assignment</c>, if the frame was rejected. Null if it was accepted.</summary>
    [Id(0)] public string? Code { get; init; }

    /// <summary>If <c>code</c> is <c>malformed_frame</c>, the JSON path of the invalid value.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Path { get; init; }

    /// <summary>If <c>code</c> is <c>malformed_frame</c>, a description of the expected value. It never includes the value that was sent.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Expected { get; init; }
}

/// <summary><c>output.ack</c>, sent to the worker: a cumulative acknowledgement of output.</summary>
[GenerateSerializer, Alias("cavra.output-ack-frame"), Immutable]
public sealed record OutputAckFrame : AgentFrame
{
    /// <summary>The run ID.</summary>
    [Id(0)] public required SessionId SessionId { get; init; }

    /// <summary>The number of the step that produced the output.</summary>
    [Id(1)] public required int StepNumber { get; init; }

    /// <summary>The sequence number of the last stored chunk. All earlier chunks have also been stored.</summary>
    [Id(2)] public required long StreamSeq { get; init; }

    /// <summary>
    /// The attempt of the step that produced the output. Sequence numbers restart at 1 for each attempt. Null means the current attempt.
    /// </summary>
    [Id(3)] public int? Attempt { get; init; }

    /// <summary>Whether the output belongs to the rollback.</summary>
    [Id(4)] public bool? IsRollback { get; init; }
}

/// <summary><c>session.ack</c>, sent by the worker: accepts or declines an assignment.</summary>
[GenerateSerializer, Alias("cavra.assignment-ack-frame"), Immutable]
public sealed record AssignmentAckFrame : SessionFrame
{
    /// <summary>Whether the worker accepts the run. If false, the server assigns the run to another worker.</summary>
    [Id(0)] public required bool Accepted { get; init; }

    /// <summary>The reason for declining, such as <c>draining</c>, <c>full</c> or <c>unknown_plan</c>.</summary>
    [Id(1)] public string? Reason { get; init; }
}

/// <summary><c>session.preflight</c>, sent by the worker: reports whether it can run the plan.</summary>
[GenerateSerializer, Alias("cavra.preflight-frame"), Immutable]
public sealed record PreflightFrame : SessionFrame
{
    /// <summary>Whether the worker can run the plan. If false, the worker gives up the assignment.</summary>
    [Id(0)] public required bool Ok { get; init; }

    /// <summary>The results of the individual checks.</summary>
    [Id(1)] public ImmutableArray<PreflightCheck> Checks { get; init; } = [];
}

/// <summary>The result of one preflight check.</summary>
/// <param name="Name">The name of the check, such as <c>sandbox.seccomp</c>.</param>
/// <param name="Ok">Whether the check passed.</param>
/// <param name="Detail">A human-readable description of the result.</param>
[GenerateSerializer, Alias("cavra.preflight-check"), Immutable]
public sealed record PreflightCheck(string Name, bool Ok, string? Detail);

/// <summary><c>step.started</c>, sent by the worker before the process starts.</summary>
[GenerateSerializer, Alias("cavra.step-started-frame"), Immutable]
public sealed record StepStartedFrame : SessionFrame
{
    /// <summary>The step number, copied from the <c>session.command</c> message that started the step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The attempt number, copied from the <c>session.command</c> message.</summary>
    [Id(1)] public int Attempt { get; init; } = 1;

    /// <summary>Whether the command is the step's rollback, copied from the <c>session.command</c> message.</summary>
    [Id(2)] public bool IsRollback { get; init; }
}
