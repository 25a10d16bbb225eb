using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>Values from earlier steps were substituted into the step. They are part of the command that is approved and run.</summary>
internal sealed record StepFilled : SessionEvent
{
    public override string Type => EventTypes.StepFilled;

    /// <summary>
    /// The attempt that uses these values. If they replace earlier values, the attempt number changes and earlier approvals no longer apply.
    /// </summary>
    public required int Attempt { get; init; }
    public required ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>True if OPA must evaluate the step before it can proceed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsOpinion { get; init; }
}

/// <summary>The step was skipped because its condition is false.</summary>
internal sealed record StepSkipped : SessionEvent
{
    public override string Type => EventTypes.StepSkipped;

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    public required string Detail { get; init; }
}

/// <summary>The worker started the step.</summary>
internal sealed record StepStarted : SessionEvent
{
    public override string Type => EventTypes.StepStarted;
    public required int Attempt { get; init; }
}

/// <summary>A chunk of a step's output.</summary>
internal sealed record StepOutput : SessionEvent
{
    public override string Type => EventTypes.StepOutput;

    /// <summary>Sequence number of the chunk within the attempt, starting at 1 with no gaps.</summary>
    public required long StreamSeq { get; init; }

    /// <summary><c>stdout</c>, <c>stderr</c> or <c>status</c>.</summary>
    public required string ChunkType { get; init; }
    public required string Data { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>Number of stdout and stderr bytes before this chunk.</summary>
    public required long Offset { get; init; }

    /// <summary>The host that produced the output, if the step runs on hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }
}

/// <summary>The state of one or more of the step's hosts changed. These events share a sequence with output chunks to preserve their order.</summary>
internal sealed record StepHosts : SessionEvent
{
    public override string Type => EventTypes.StepHosts;

    /// <summary>Position in the sequence of output chunks.</summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }
    public required ImmutableArray<HostProgress> Hosts { get; init; }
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

    /// <summary>The redactions applied to the output, by rule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<RedactionHit>? Redactions { get; init; }

    /// <summary>A human-readable explanation. It never contains secrets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>Output values that later steps can use.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>Artifacts that are stored with the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptFile> KeptFiles { get; init; }
}

/// <summary>The step succeeded.</summary>
internal sealed record StepCompleted : RunEnded
{
    public override string Type => EventTypes.StepCompleted;
}

/// <summary>The step failed, did not run, or its outcome is unknown.</summary>
internal sealed record StepFailed : RunEnded
{
    public override string Type => EventTypes.StepFailed;
    public required StepReason Reason { get; init; }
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

/// <summary>The step will be retried as a new attempt.</summary>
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

/// <summary>The worker leased a credential for a step.</summary>
internal sealed record CredentialLeased : LeaseEvent
{
    public override string Type => EventTypes.CredentialLeased;
}

/// <summary>A credential lease was confirmed to have ended.</summary>
internal sealed record CredentialRevoked : LeaseEvent
{
    public override string Type => EventTypes.CredentialRevoked;
}

/// <summary>
/// An SSH certificate was issued for the run's worker to log in to a host. sshd logs its serial number and fingerprint with the login.
/// </summary>
internal sealed record CertificateIssued : SessionEvent
{
    public override string Type => EventTypes.CertificateIssued;
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The host that the command runs on.</summary>
    public required string Host { get; init; }

    /// <summary>The host that the certificate is used to log in to: the target host or a jump host.</summary>
    public required string Login { get; init; }

    /// <summary>The user to log in as.</summary>
    public required string Account { get; init; }

    /// <summary>The serial number as sshd logs it. It is a string because it is too large for some languages' number types.</summary>
    public required string Serial { get; init; }

    /// <summary>Fingerprint of the worker's key.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>Fingerprints of the SSH CAs that signed the certificate.</summary>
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

/// <summary>A step's rollback started. The first of these events changes the run's state and lists all steps to roll back.</summary>
internal sealed record RollbackStarted : ReasonedEvent
{
    public override string Type => EventTypes.RollbackStarted;
    public required int Attempt { get; init; }

    /// <summary>The remaining steps to roll back, in order.</summary>
    public required ImmutableArray<int> StepNumbers { get; init; }
    public required AfterRollback Then { get; init; }

    /// <summary>The reason for the pause that follows the rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionReason? Cause { get; init; }
}

/// <summary>A step's rollback finished.</summary>
internal sealed record RollbackCompleted : RunEnded
{
    public override string Type => EventTypes.RollbackCompleted;
    public StepReason? Reason { get; init; }
}
