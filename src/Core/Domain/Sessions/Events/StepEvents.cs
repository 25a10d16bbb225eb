using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>
/// Recorded when output values from earlier steps are inserted into a step's command. The resulting command is the one that is approved and
/// run.
/// </summary>
internal sealed record StepFilled : SessionEvent
{
    public override string Type => EventTypes.StepFilled;

    /// <summary>
    /// The number of the step attempt that uses the inserted values. If new values replace previously inserted values, the attempt number changes
    /// and the step's earlier approvals no longer apply.
    /// </summary>
    public required int Attempt { get; init; }
    public required ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>True if Open Policy Agent (OPA) must evaluate the step before it can proceed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsOpinion { get; init; }
}

/// <summary>Recorded when a step is skipped because its <c>when</c> condition is false.</summary>
internal sealed record StepSkipped : SessionEvent
{
    public override string Type => EventTypes.StepSkipped;

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    public required string Detail { get; init; }
}

/// <summary>Recorded when the worker starts running a step.</summary>
internal sealed record StepStarted : SessionEvent
{
    public override string Type => EventTypes.StepStarted;
    public required int Attempt { get; init; }
}

/// <summary>Recorded for each chunk of output that a step produces.</summary>
internal sealed record StepOutput : SessionEvent
{
    public override string Type => EventTypes.StepOutput;

    /// <summary>The sequence number of the chunk within the attempt, starting at 1 with no gaps.</summary>
    public required long StreamSeq { get; init; }

    /// <summary>The source of the output: <c>stdout</c>, <c>stderr</c> or <c>status</c> (a message from the worker itself).</summary>
    public required string ChunkType { get; init; }
    public required string Data { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The number of bytes of stdout and stderr that precede this chunk.</summary>
    public required long Offset { get; init; }

    /// <summary>The host that produced the output, if the step runs on remote hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>
    /// True if the output is private. Callers who may not read it get <c>status</c> chunks instead, of which the first has a notice and the
    /// others are empty.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPrivate { get; init; }
}

/// <summary>Recorded when a step's state changes on one or more of the hosts that it runs on.</summary>
internal sealed record StepHosts : SessionEvent
{
    public override string Type => EventTypes.StepHosts;

    /// <summary>
    /// The event's sequence number. This event type shares one sequence with the step's <c>execution.step.output</c> events, so you can put both
    /// types in order.
    /// </summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }
    public required ImmutableArray<HostProgress> Hosts { get; init; }
}

/// <summary>
/// Recorded when a step of a loop is sent to the worker for an item, and again with the item's result. Each such command is one attempt of
/// the step, which completes or fails only when the loop ends.
/// </summary>
internal sealed record StepItems : SessionEvent
{
    public override string Type => EventTypes.StepItems;

    /// <summary>One entry for each host. If the step fails instead of reporting results, its event applies to the running items.</summary>
    public required ImmutableArray<ItemResult> Items { get; init; }

    /// <summary>Whether the command's output reached the limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Truncated { get; init; }
}

/// <summary>
/// Recorded twice for each request that can change a Kubernetes cluster: before the worker sends it, and with the status of the response.
/// Dry runs are not recorded. If the second event is missing, look up the audit ID in the cluster's audit log.
/// </summary>
internal sealed record StepKubernetesRequest : SessionEvent
{
    public override string Type => EventTypes.StepKubernetesRequest;

    /// <summary>The event's number in the sequence that it shares with the step's <c>execution.step.output</c> events.</summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The cluster's name in the inventory.</summary>
    public required string Cluster { get; init; }

    /// <summary>
    /// The request's <c>audit_id</c>, <c>verb</c>, <c>resource</c>, <c>subresource</c>, <c>namespace</c> and <c>name</c>. The second event
    /// adds the <c>status_code</c>.
    /// </summary>
    public required Kubernetes.KubernetesRequestRecord Request { get; init; }
}

/// <summary>Recorded for each path that a step with an automatic preview or rollback changed on a host, and for each restored path.</summary>
internal sealed record StepFileChanged : SessionEvent
{
    public override string Type => EventTypes.StepFileChanged;

    /// <summary>The event's number in the sequence that it shares with the step's <c>execution.step.output</c> events.</summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The host's name in the inventory.</summary>
    public required string Host { get; init; }

    /// <summary>
    /// The <c>path</c>, and its state <c>before</c> and <c>after</c>: the <c>type</c>, <c>mode</c> and <c>owner</c>, with a file's <c>sha256</c>
    /// or a link's <c>target</c>.
    /// </summary>
    public required FileChangeRecord Change { get; init; }
}

/// <summary>Recorded for each table whose rows a step with an automatic preview or rollback changed or restored.</summary>
internal sealed record StepRowsChanged : SessionEvent
{
    public override string Type => EventTypes.StepRowsChanged;

    /// <summary>The event's number in the sequence that it shares with the step's <c>execution.step.output</c> events.</summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>
    /// The <c>database</c> and <c>table</c>, the numbers of <c>deleted</c>, <c>updated</c> and <c>inserted</c> rows, and their keyed
    /// <c>before_hash</c> and <c>after_hash</c>.
    /// </summary>
    public required RowChangeRecord RowChange { get; init; }
}

/// <summary>The result fields shared by all events that end a step attempt or a rollback.</summary>
internal abstract record RunEnded : SessionEvent
{
    public int? ExitCode { get; init; }
    public long? ExecutionMs { get; init; }
    public required int Attempt { get; init; }
    public required StepOutcome Outcome { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? CredentialIds { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Truncated { get; init; }

    /// <summary>The number of secrets that each redaction rule masked in the output.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<RedactionHit>? Redactions { get; init; }

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>Output values that later steps can use.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The files that the step saved as artifacts of the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>The step's changes to shell variables, saved for use by later steps. All values are encrypted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ShellState> ShellChanges { get; init; }

    /// <summary>Set if the step, or the one that it previews, can run only without its undo.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnsavedChange? Unsaved { get; init; }

    /// <summary>The results of checking a typed change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChangeFindings? Findings { get; init; }
}

/// <summary>Recorded when a step succeeds.</summary>
internal sealed record StepCompleted : RunEnded
{
    public override string Type => EventTypes.StepCompleted;

    /// <summary>For an automatic preview, whether it shows every change. Absent for other steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsPreviewComplete { get; init; }
}

/// <summary>Recorded when a step fails, cannot be run, or ends with an unknown outcome.</summary>
internal sealed record StepFailed : RunEnded
{
    public override string Type => EventTypes.StepFailed;
    public required StepReason Reason { get; init; }

    /// <summary>True if this attempt certainly changed nothing, so that it needs no rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnchanged { get; init; }
}

/// <summary>The approval that a retry requires.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<RetryGate>))]
internal enum RetryGate
{
    /// <summary>The plan's approval gates apply, as for the first attempt.</summary>
    AsPlanned,

    /// <summary>A person must approve, regardless of the plan.</summary>
    Human,

    /// <summary>No approval is required. Used for the runbook's automatic retry of a step with a low blast radius.</summary>
    None,
}

/// <summary>Recorded when a step is about to be retried.</summary>
internal sealed record StepRetrying : SessionEvent
{
    public override string Type => EventTypes.StepRetrying;

    /// <summary>The number of the new attempt.</summary>
    public required int Attempt { get; init; }

    /// <summary>Why the previous attempt failed.</summary>
    public StepReason? Reason { get; init; }
    public required RetryGate Approval { get; init; }

    /// <summary>True if the runbook's retry setting triggered the retry, false if an operator did.</summary>
    public required bool Automatic { get; init; }
    public DateTimeOffset? NextTryAt { get; init; }

    /// <summary>Whether the step also runs again where it had succeeded, because a cleanup has removed its effect.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RepeatsHosts { get; init; }

    /// <summary>Whether the step continues on another worker, because the last one could not reach all of its targets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChangesWorker { get; init; }
}

/// <summary>Base type of credential lease events. They contain only IDs and times; events from earlier versions contain only the IDs.</summary>
internal abstract record LeaseEvent : SessionEvent
{
    public required ImmutableArray<string> CredentialIds { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CredentialId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LeaseId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TtlS { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }
}

/// <summary>Recorded when a worker leases a credential for a step. A lease grants access to the credential for a limited time.</summary>
internal sealed record CredentialLeased : LeaseEvent
{
    public override string Type => EventTypes.CredentialLeased;
}

/// <summary>Recorded when Cavra confirms that a step's temporary access to a credential (its lease) has ended.</summary>
internal sealed record CredentialRevoked : LeaseEvent
{
    public override string Type => EventTypes.CredentialRevoked;
}

/// <summary>
/// Recorded when an SSH certificate is issued so that the run's worker can log in to a host. You can match this event to a login in the
/// host's sshd log by the serial number and fingerprint.
/// </summary>
internal sealed record CertificateIssued : SessionEvent
{
    public override string Type => EventTypes.CertificateIssued;
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The target host, on which the command runs.</summary>
    public required string Host { get; init; }

    /// <summary>The host that the certificate is used to log in to: the target host or a jump host.</summary>
    public required string Login { get; init; }

    /// <summary>The user to log in as.</summary>
    public required string Account { get; init; }

    /// <summary>
    /// The certificate's serial number, as it appears in the sshd log. The value is a string because it is too large for the numeric types of
    /// some programming languages.
    /// </summary>
    public required string Serial { get; init; }

    /// <summary>The fingerprint of the worker's key.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>The fingerprints of the SSH certificate authorities (CAs) that signed the certificate.</summary>
    public required ImmutableArray<string> Authorities { get; init; }
    public required DateTimeOffset ValidUntil { get; init; }

    /// <summary>The ID of the signing request in Vault's audit log, if Vault is the CA.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VaultRequestId { get; init; }
}

/// <summary>The action that follows a rollback.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AfterRollback>))]
internal enum AfterRollback
{
    /// <summary>The run fails with the reason <c>rolled_back</c>.</summary>
    Fail,

    /// <summary>The run pauses until an operator acts.</summary>
    Pause,
}

/// <summary>
/// Recorded when the rollback of a step starts. If several steps are rolled back, each step has its own event. The first event changes the
/// run's state and lists all steps to roll back.
/// </summary>
internal sealed record RollbackStarted : ReasonedEvent
{
    public override string Type => EventTypes.RollbackStarted;
    public required int Attempt { get; init; }

    /// <summary>The remaining steps to roll back, in order.</summary>
    public required ImmutableArray<int> StepNumbers { get; init; }
    public required AfterRollback Then { get; init; }

    /// <summary>The reason for pausing the run after the rollback, if the run will pause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionReason? Cause { get; init; }

    /// <summary>The conflict that an operator allowed this rollback to overwrite ("restore anyway").</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcceptedConflictId { get; init; }

    /// <summary>The changes that this rollback leaves in place, because rolling them back unasked could cause an outage.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptChanges> Kept { get; init; }
}

/// <summary>Recorded when the rollback of a step finishes, whether or not it succeeded.</summary>
internal sealed record RollbackCompleted : RunEnded
{
    public override string Type => EventTypes.RollbackCompleted;
    public StepReason? Reason { get; init; }

    /// <summary>Identifies the difference in the output, if an automatic rollback stopped at a change by somebody else.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ConflictId { get; init; }

    /// <summary>Whether the failed check passed after the rollback. Absent if it was not repeated, or its result was not recorded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasCheckPassed { get; init; }
}
