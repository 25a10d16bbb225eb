using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers.Channel;

/// <summary>
/// One message of the agent channel, either way. Frames from agents are input like any other: validated and
/// bounded at the edge before they reach a grain.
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
    /// <summary>Unique per sender; the receiver acknowledges it.</summary>
    [Id(0)] public string? MessageId { get; init; }

    /// <summary>The same for every copy of one effect.</summary>
    [Id(1)] public string? IdempotencyKey { get; init; }

    /// <summary>W3C trace context.</summary>
    [Id(2)] public string? Traceparent { get; init; }
}

/// <summary>A frame about one session's assignment.</summary>
[GenerateSerializer, Alias("cavra.session-frame"), Immutable]
public abstract record SessionFrame : AgentFrame
{
    /// <summary>The session.</summary>
    [Id(0)] public required SessionId SessionId { get; init; }

    /// <summary>The fence.</summary>
    [Id(1)] public required AssignmentId AssignmentId { get; init; }

    /// <summary>The key under which the session was asked for, in what assigns, commands and reports its steps. Absent: there is none.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SessionIdempotencyKey { get; init; }
}

/// <summary>Down <c>session.assign</c>: a session with its plan, its fence and the deadline of the answer.</summary>
[GenerateSerializer, Alias("cavra.assign-frame"), Immutable]
public sealed record AssignFrame : SessionFrame
{
    /// <summary>How often the session was given to a worker, this time included.</summary>
    [Id(0)] public required int Attempt { get; init; }

    /// <summary>Whose session it is.</summary>
    [Id(1)] public required TenantId TenantId { get; init; }

    /// <summary>The ticket that the run is for.</summary>
    [Id(2)] public required string TicketId { get; init; }

    /// <summary>The profile that decides what steps may do.</summary>
    [Id(3)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>What the runbook asks of a worker.</summary>
    [Id(4)] public required WorkerRequirements WorkerRequirements { get; init; }

    /// <summary>The whole plan. Empty when <see cref="PlanDigest"/> names steps that this channel has carried before.</summary>
    [Id(5)] public ImmutableArray<PlannedStep> RunbookSteps { get; init; } = [];

    /// <summary>Ids of all credentials that steps of the plan use; values are leased for each run.</summary>
    [Id(6)] public ImmutableArray<string> Credentials { get; init; } = [];

    /// <summary>The sandbox profile that every step runs under.</summary>
    [Id(7)] public required string SandboxProfile { get; init; }

    /// <summary>Milliseconds until the session goes to another worker unless <c>session.ack</c> has come.</summary>
    [Id(8)] public int AckWithinMs { get; init; } = 5000;

    /// <summary>Digest of the plan, so that a worker may keep the steps of a plan that it has seen.</summary>
    [Id(9)] public string? PlanDigest { get; init; }

    /// <summary>The runbook's id; with version and digest part of every step's digest, which the worker recomputes.</summary>
    [Id(10)] public string? RunbookId { get; init; }

    /// <summary>The runbook's version.</summary>
    [Id(11)] public int RunbookVersion { get; init; }

    /// <summary>Digest of that version.</summary>
    [Id(12)] public string? RunbookDigest { get; init; }

    /// <summary>The session's mode: says which commands must come with an approval. Null from a server that does not say.</summary>
    [Id(13)] public ValidationMode? ValidationMode { get; init; }
}

/// <summary>Down <c>session.command</c>: run one step, or its rollback.</summary>
[GenerateSerializer, Alias("cavra.command-frame"), Immutable]
public sealed record CommandFrame : SessionFrame
{
    /// <summary>The step of the plan.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>Which run of the step this is; 1 for the first.</summary>
    [Id(1)] public required int Attempt { get; init; }

    /// <summary>What to run; for a rollback the rollback's command.</summary>
    [Id(2)] public required StepCommand Command { get; init; }

    /// <summary>Timeout, working directory, and whether a shell runs it.</summary>
    [Id(3)] public required StepArgs Args { get; init; }

    /// <summary>Binds the decision that allowed the step to exactly this run; null when none was needed.</summary>
    [Id(4)] public string? ApprovalToken { get; init; }

    /// <summary>How the step is taken back; null when it cannot be.</summary>
    [Id(5)] public CommandRollback? Rollback { get; init; }

    /// <summary>Digest of all that was decided on. A worker that can compute it refuses a command whose own digest differs.</summary>
    [Id(6)] public required string Digest { get; init; }

    /// <summary>Seconds until the worker kills the process tree.</summary>
    [Id(7)] public required int TimeoutS { get; init; }

    /// <summary>Whether this run takes the step back.</summary>
    [Id(8)] public bool IsRollback { get; init; }

    /// <summary>Names of the step's hosts on which it runs this time, in order. Absent: the step has none.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Hosts { get; init; }

    /// <summary>
    /// What earlier steps found and this one's template needs; the worker puts it in place by itself, and compares. Absent: nothing.
    /// </summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>The same for each host of the step, where it differs between them. Absent: it does not.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostValues> HostValues { get; init; }

    /// <summary>
    /// The session is to pause: begin no further host, and nothing at all if the command has not begun. What runs goes on. Only workers that offer
    /// `pause-between-hosts` get it, in a repeat of a command that is out.
    /// </summary>
    [Id(12), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Hold { get; init; }
}

/// <summary>How a step is taken back.</summary>
/// <param name="Command">What would run.</param>
/// <param name="Conditions">After which ends of the step it runs.</param>
[GenerateSerializer, Alias("cavra.command-rollback"), Immutable]
public sealed record CommandRollback(StepCommand Command, ImmutableArray<string> Conditions);

/// <summary>Down <c>session.cancel</c>: kill the process tree, revoke leases, report. Also ends the worker's hold when the session ended.</summary>
[GenerateSerializer, Alias("cavra.cancel-frame"), Immutable]
public sealed record CancelFrame : SessionFrame
{
    /// <summary>Why, in plain words.</summary>
    [Id(0)] public required string Reason { get; init; }

    /// <summary>
    /// Null: the assignment ends and all that the worker keeps of it goes. A number: only that running step is stopped and its result reported; the
    /// assignment and its work folder stay, a rollback follows.
    /// </summary>
    [Id(1)] public int? StepNumber { get; init; }

    /// <summary>The session goes on and may come back: its work folder stays for a day, for its next assignment.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepFiles { get; init; }
}

/// <summary>Either way <c>ack</c> of a control frame.</summary>
[GenerateSerializer, Alias("cavra.ack-frame"), Immutable]
public sealed record AckFrame : AgentFrame
{
    /// <summary>A stable code when the frame was refused (<c>stale_assignment</c>, ...); null when taken.</summary>
    [Id(0)] public string? Code { get; init; }

    /// <summary>With <c>malformed_frame</c>: where the frame is wrong, as a JSON path.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Path { get; init; }

    /// <summary>With <c>malformed_frame</c>: what would be right there. Never what was sent.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Expected { get; init; }
}

/// <summary>Down <c>output.ack</c>, cumulative.</summary>
[GenerateSerializer, Alias("cavra.output-ack-frame"), Immutable]
public sealed record OutputAckFrame : AgentFrame
{
    /// <summary>The session.</summary>
    [Id(0)] public required SessionId SessionId { get; init; }

    /// <summary>The step.</summary>
    [Id(1)] public required int StepNumber { get; init; }

    /// <summary>All output up to this number is stored.</summary>
    [Id(2)] public required long StreamSeq { get; init; }

    /// <summary>The run that it is about, since each counts from 1; null means the step's run of now.</summary>
    [Id(3)] public int? Attempt { get; init; }

    /// <summary>Whether it is the output of the rollback.</summary>
    [Id(4)] public bool? IsRollback { get; init; }
}

/// <summary>Up <c>session.ack</c>.</summary>
[GenerateSerializer, Alias("cavra.assignment-ack-frame"), Immutable]
public sealed record AssignmentAckFrame : SessionFrame
{
    /// <summary>False gives the session back; it goes to another worker.</summary>
    [Id(0)] public required bool Accepted { get; init; }

    /// <summary>Why not, e.g. <c>draining</c>, <c>full</c> or <c>unknown_plan</c>.</summary>
    [Id(1)] public string? Reason { get; init; }
}

/// <summary>Up <c>session.preflight</c>.</summary>
[GenerateSerializer, Alias("cavra.preflight-frame"), Immutable]
public sealed record PreflightFrame : SessionFrame
{
    /// <summary>Whether the worker can run the plan. False gives the session back.</summary>
    [Id(0)] public required bool Ok { get; init; }

    /// <summary>What was checked.</summary>
    [Id(1)] public ImmutableArray<PreflightCheck> Checks { get; init; } = [];
}

/// <summary>One pre-flight check and what it found.</summary>
/// <param name="Name">What was checked, e.g. <c>sandbox.seccomp</c>.</param>
/// <param name="Ok">Whether it is as the plan needs it.</param>
/// <param name="Detail">What was found, in plain words.</param>
[GenerateSerializer, Alias("cavra.preflight-check"), Immutable]
public sealed record PreflightCheck(string Name, bool Ok, string? Detail);

/// <summary>Up <c>step.started</c>.</summary>
[GenerateSerializer, Alias("cavra.step-started-frame"), Immutable]
public sealed record StepStartedFrame : SessionFrame
{
    /// <summary>As in the command.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>As in the command.</summary>
    [Id(1)] public int Attempt { get; init; } = 1;

    /// <summary>As in the command.</summary>
    [Id(2)] public bool IsRollback { get; init; }
}

/// <summary>Up <c>step.output</c>: at most 32 KiB of redacted text.</summary>
[GenerateSerializer, Alias("cavra.step-output-frame"), Immutable]
public sealed record StepOutputFrame : SessionFrame
{
    /// <summary>As in the command.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>As in the command.</summary>
    [Id(1)] public int Attempt { get; init; } = 1;

    /// <summary>As in the command.</summary>
    [Id(2)] public bool IsRollback { get; init; }

    /// <summary>1, 2, ... for each run, over all kinds of chunks.</summary>
    [Id(3)] public required long StreamSeq { get; init; }

    /// <summary>What printed it; <c>status</c> is the worker's own word.</summary>
    [Id(4)] public required string ChunkType { get; init; }

    /// <summary>Redacted text.</summary>
    [Id(5)] public required string Data { get; init; }

    /// <summary>The host that printed it, for a step on hosts.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Host { get; init; }

    /// <summary>With the chunk type <c>hosts</c>: what has become of these hosts since the last word of them.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }
}

/// <summary>Up <c>session.result</c>: how a step ended, with the fence.</summary>
[GenerateSerializer, Alias("cavra.step-result-frame"), Immutable]
public sealed record StepResultFrame : SessionFrame
{
    /// <summary>As in the command.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>As in the command.</summary>
    [Id(1)] public required int Attempt { get; init; }

    /// <summary>As in the command.</summary>
    [Id(2)] public bool IsRollback { get; init; }

    /// <summary><c>succeeded</c>, <c>failed</c> or <c>unknown</c>.</summary>
    [Id(3)] public required StepOutcome Status { get; init; }

    /// <summary>The end of standard output; all of it from a worker that streams none.</summary>
    [Id(4)] public string? Stdout { get; init; }

    /// <summary>The same of standard error.</summary>
    [Id(5)] public string? Stderr { get; init; }

    /// <summary>Null when the command did not run or was killed.</summary>
    [Id(6)] public int? ExitCode { get; init; }

    /// <summary>Milliseconds from start to end.</summary>
    [Id(7)] public long ExecutionMs { get; init; }

    /// <summary>The sandbox that the step ran in.</summary>
    [Id(8)] public string? SandboxProfile { get; init; }

    /// <summary>Credentials that were leased for the run.</summary>
    [Id(9)] public ImmutableArray<string> CredentialIds { get; init; } = [];

    /// <summary>As planned.</summary>
    [Id(10)] public BlastRadius? BlastRadius { get; init; }

    /// <summary>Why it failed, when it did.</summary>
    [Id(11)] public StepReason? Reason { get; init; }

    /// <summary>Plain words, never a secret.</summary>
    [Id(12)] public string? Detail { get; init; }

    /// <summary>Whether output past the cap was dropped.</summary>
    [Id(13)] public bool Truncated { get; init; }

    /// <summary>The last <c>stream_seq</c> sent for the step; the result is applied once output up to it is stored.</summary>
    [Id(14)] public long LastStreamSeq { get; init; }

    /// <summary>How often the worker masked something in the output, by rule; null when it did not.</summary>
    [Id(15), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ImmutableArray<RedactionHit>? Redactions { get; init; }

    /// <summary>What the step found for later ones, redacted. Absent: nothing.</summary>
    [Id(16), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>From a worker that started again while the step ran on hosts: what it knows of each. Absent otherwise.</summary>
    [Id(17), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>Files that the step keeps and that the orchestrator has as a whole. Absent: none.</summary>
    [Id(18), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>With <c>unknown</c>: the worker restarted and has verified that no process of the step is left on its machine.</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool ProcessesStopped { get; init; }
}

/// <summary>How often a rule masked something in a step's output: evidence that a secret was printed, without it.</summary>
/// <param name="Rule">The rule's id, or <c>value:ID</c> for the value of a credential.</param>
/// <param name="Count">At least 1.</param>
[GenerateSerializer, Alias("cavra.redaction-hit"), Immutable]
public sealed record RedactionHit(string Rule, long Count);
