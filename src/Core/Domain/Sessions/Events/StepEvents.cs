using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>The values from earlier steps are known: they are part of what runs and is approved.</summary>
internal sealed record StepFilled : SessionEvent
{
    public override string Type => EventTypes.StepFilled;

    /// <summary>
    /// The attempt that runs with these values. Another one than before, when others had been in place: their approval does not count for these.
    /// </summary>
    public required int Attempt { get; init; }
    public required ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>The OPA judges the step before anything else happens.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsOpinion { get; init; }
}

/// <summary>The step does not run, because its condition does not hold.</summary>
internal sealed record StepSkipped : SessionEvent
{
    public override string Type => EventTypes.StepSkipped;

    /// <summary>Plain words, never a secret.</summary>
    public required string Detail { get; init; }
}

/// <summary>The worker began the step.</summary>
internal sealed record StepStarted : SessionEvent
{
    public override string Type => EventTypes.StepStarted;
    public required int Attempt { get; init; }
}

/// <summary>A piece of a run's output.</summary>
internal sealed record StepOutput : SessionEvent
{
    public override string Type => EventTypes.StepOutput;

    /// <summary>1, 2, 3, ... within the run, without gap.</summary>
    public required long StreamSeq { get; init; }

    /// <summary>stdout, stderr or status.</summary>
    public required string ChunkType { get; init; }
    public required string Data { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>Bytes of stdout and stderr before this piece.</summary>
    public required long Offset { get; init; }

    /// <summary>The host that printed it, for a step on hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }
}

/// <summary>New states of the step's hosts. Numbered together with the output, so that both keep their order.</summary>
internal sealed record StepHosts : SessionEvent
{
    public override string Type => EventTypes.StepHosts;

    /// <summary>Its number among the pieces of output.</summary>
    public required long StreamSeq { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }
    public required ImmutableArray<HostProgress> Hosts { get; init; }
}

/// <summary>What a run's end says, whichever way it went.</summary>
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

    /// <summary>What was masked in the output, by rule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<RedactionHit>? Redactions { get; init; }

    /// <summary>Plain words, never a secret.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>Values for later steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>Files that are stored with the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KeptFile> KeptFiles { get; init; }
}

/// <summary>The step ended as expected.</summary>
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

/// <summary>How a further attempt is approved.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<RetryGate>))]
internal enum RetryGate
{
    /// <summary>The plan's gates count as for the first attempt.</summary>
    AsPlanned,

    /// <summary>A human, whatever the plan says.</summary>
    Human,

    /// <summary>The runbook's own retry of a low-blast step: no gate.</summary>
    None,
}

/// <summary>The step will run again, as a new attempt.</summary>
internal sealed record StepRetrying : SessionEvent
{
    public override string Type => EventTypes.StepRetrying;

    /// <summary>The new attempt.</summary>
    public required int Attempt { get; init; }

    /// <summary>Why the last one failed.</summary>
    public StepReason? Reason { get; init; }
    public required RetryGate Approval { get; init; }

    /// <summary>The runbook's own retry, not an operator's.</summary>
    public required bool Automatic { get; init; }
    public DateTimeOffset? NextTryAt { get; init; }
}

/// <summary>A lease of a credential; ids and times only. Events of earlier versions have only the ids.</summary>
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

/// <summary>A run's credential was leased on the worker.</summary>
internal sealed record CredentialLeased : LeaseEvent
{
    public override string Type => EventTypes.CredentialLeased;
}

/// <summary>A lease is proven over.</summary>
internal sealed record CredentialRevoked : LeaseEvent
{
    public override string Type => EventTypes.CredentialRevoked;
}

/// <summary>A certificate was signed, by which the run's worker logs in at a host. sshd logs its serial and fingerprint with the login.</summary>
internal sealed record CertificateIssued : SessionEvent
{
    public override string Type => EventTypes.CertificateIssued;
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The host that the command is for.</summary>
    public required string Host { get; init; }

    /// <summary>Where the certificate logs in: that host, or a jump host on the way to it.</summary>
    public required string Login { get; init; }

    /// <summary>As whom.</summary>
    public required string Account { get; init; }

    /// <summary>As sshd writes it; too long for a number in some languages.</summary>
    public required string Serial { get; init; }

    /// <summary>Of the worker's key.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>Of the SSH CAs that signed it.</summary>
    public required ImmutableArray<string> Authorities { get; init; }
    public required DateTimeOffset ValidUntil { get; init; }

    /// <summary>The signing request's id in Vault's audit log, if Vault is the CA.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VaultRequestId { get; init; }
}

/// <summary>What follows a rollback.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AfterRollback>))]
internal enum AfterRollback
{
    /// <summary>The session ends as failed, rolled_back.</summary>
    Fail,

    /// <summary>The session waits for a directive.</summary>
    Pause,
}

/// <summary>The rollback of one step begins. The first one changes the session's state and lists all steps.</summary>
internal sealed record RollbackStarted : ReasonedEvent
{
    public override string Type => EventTypes.RollbackStarted;
    public required int Attempt { get; init; }

    /// <summary>Steps to be rolled back from here on, in order.</summary>
    public required ImmutableArray<int> StepNumbers { get; init; }
    public required AfterRollback Then { get; init; }

    /// <summary>The reason of the pause that follows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionReason? Cause { get; init; }
}

/// <summary>The rollback of one step ended.</summary>
internal sealed record RollbackCompleted : RunEnded
{
    public override string Type => EventTypes.RollbackCompleted;
    public StepReason? Reason { get; init; }
}
