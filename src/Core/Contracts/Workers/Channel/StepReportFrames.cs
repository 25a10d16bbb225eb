using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers.Channel;

/// <summary><c>step.output</c>, sent by the worker: up to 32 KiB of redacted text.</summary>
[GenerateSerializer, Alias("cavra.step-output-frame"), Immutable]
public sealed record StepOutputFrame : SessionFrame
{
    /// <summary>The step number, copied from the <c>session.command</c> message that started the step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The attempt number, copied from the <c>session.command</c> message.</summary>
    [Id(1)] public int Attempt { get; init; } = 1;

    /// <summary>Whether the command is the step's rollback, copied from the <c>session.command</c> message.</summary>
    [Id(2)] public bool IsRollback { get; init; }

    /// <summary>The chunk's sequence number, starting at 1 for each attempt. All chunk types share one sequence.</summary>
    [Id(3)] public required long StreamSeq { get; init; }

    /// <summary>
    /// The type of the chunk. A <c>status</c> chunk is a message from the worker itself, a <c>hosts</c> chunk reports progress on the step's
    /// hosts, and a <c>kubernetes</c> chunk reports a request that can change the step's cluster.
    /// </summary>
    [Id(4)] public required string ChunkType { get; init; }

    /// <summary>The output text, with secrets redacted.</summary>
    [Id(5)] public required string Data { get; init; }

    /// <summary>The host that produced the output, for a step that runs on hosts.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Host { get; init; }

    /// <summary>If <c>chunk_type</c> is <c>hosts</c>, the hosts whose status has changed since the last report.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>If <c>chunk_type</c> is <c>kubernetes</c>, the API request that the step is about to send or has received a response to.</summary>
    [Id(105), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Kubernetes.KubernetesRequestRecord? KubernetesRequest { get; init; }

    /// <summary>If <c>chunk_type</c> is <c>file</c>, a path that the step or its rollback changed on <c>host</c>.</summary>
    [Id(106), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public FileChangeRecord? FileChange { get; init; }

    /// <summary>If <c>chunk_type</c> is <c>rows</c>, a table in which the step or its rollback committed changes.</summary>
    [Id(140), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RowChangeRecord? RowChange { get; init; }
}

/// <summary><c>session.result</c>, sent by the worker: the result of a step.</summary>
[GenerateSerializer, Alias("cavra.step-result-frame"), Immutable]
public sealed record StepResultFrame : SessionFrame
{
    /// <summary>The step number, copied from the <c>session.command</c> message that started the step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The attempt number, copied from the <c>session.command</c> message.</summary>
    [Id(1)] public required int Attempt { get; init; }

    /// <summary>Whether the command is the step's rollback, copied from the <c>session.command</c> message.</summary>
    [Id(2)] public bool IsRollback { get; init; }

    /// <summary>The outcome of the step.</summary>
    [Id(3)] public required StepOutcome Status { get; init; }

    /// <summary>The last part of standard output, or all of it if the worker does not stream output.</summary>
    [Id(4)] public string? Stdout { get; init; }

    /// <summary>The last part of standard error, or all of it if the worker does not stream output.</summary>
    [Id(5)] public string? Stderr { get; init; }

    /// <summary>The exit code. Null if the command did not run or was killed.</summary>
    [Id(6)] public int? ExitCode { get; init; }

    /// <summary>The duration in milliseconds.</summary>
    [Id(7)] public long ExecutionMs { get; init; }

    /// <summary>The sandbox that the step ran in.</summary>
    [Id(8)] public string? SandboxProfile { get; init; }

    /// <summary>The credentials that were leased for this attempt.</summary>
    [Id(9)] public ImmutableArray<string> CredentialIds { get; init; } = [];

    /// <summary>The step's potential impact, as declared in the plan.</summary>
    [Id(10)] public BlastRadius? BlastRadius { get; init; }

    /// <summary>The reason for the failure, if the step failed.</summary>
    [Id(11)] public StepReason? Reason { get; init; }

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    [Id(12)] public string? Detail { get; init; }

    /// <summary>Whether output beyond the size limit was dropped.</summary>
    [Id(13)] public bool Truncated { get; init; }

    /// <summary>
    /// The sequence number of the step's last output chunk. The server applies the result only after it has stored all output up to that chunk.
    /// </summary>
    [Id(14)] public long LastStreamSeq { get; init; }

    /// <summary>The number of redactions in the output, by rule. Null if there were none.</summary>
    [Id(15), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ImmutableArray<RedactionHit>? Redactions { get; init; }

    /// <summary>The step's redacted outputs, for use in later steps. Omitted if there are none.</summary>
    [Id(16), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The last known status of each host, if the worker restarted while the step was running on hosts. Otherwise omitted.</summary>
    [Id(17), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>The step's artifacts that were uploaded completely. Omitted if there are none.</summary>
    [Id(18), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>
    /// Used when <c>status</c> is <c>unknown</c>. True if the worker restarted and confirmed that none of the step's processes are still running
    /// on its machine.
    /// </summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool ProcessesStopped { get; init; }

    /// <summary>True if the step failed and certainly changed nothing. A step on hosts reports this for each host instead.</summary>
    [Id(130), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnchanged { get; init; }

    /// <summary>True if the step failed after applying part of its change, so that a rollback of the whole change would be wrong.</summary>
    [Id(140), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>For an automatic preview, whether it shows every change. Absent for other steps.</summary>
    [Id(141), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsPreviewComplete { get; init; }

    /// <summary>Set if the step, or the one that it previews, can run only without its undo. Hosts report this for themselves.</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnsavedChange? Unsaved { get; init; }

    /// <summary>The results of checking a typed change.</summary>
    [Id(780), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChangeFindings? Findings { get; init; }

    /// <summary>For a rollback that repeated the failed check, whether that passed. Absent otherwise.</summary>
    [Id(680), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasCheckPassed { get; init; }

    /// <summary>The shell variables that the step changed and that later steps need. Secret values are encrypted.</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<ShellState> ShellChanges { get; init; }
}

/// <summary>The number of times that a rule masked output. It shows that a secret was printed without revealing the secret.</summary>
/// <param name="Rule">The ID of the redaction rule, or <c>value:ID</c> if the value of a credential was redacted.</param>
/// <param name="Count">The number of redactions that the rule made.</param>
[GenerateSerializer, Alias("cavra.redaction-hit"), Immutable]
public sealed record RedactionHit(string Rule, long Count);
