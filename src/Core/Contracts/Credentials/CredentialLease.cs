using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials;

/// <summary>What became of a lease.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<LeaseState>))]
public enum LeaseState
{
    /// <summary>The worker may fetch it from Vault; whether it has is not known yet.</summary>
    Granted,

    /// <summary>The worker has it.</summary>
    Leased,

    /// <summary>Proven over: revoked at Vault, or wiped after the step's processes were gone.</summary>
    Revoked,

    /// <summary>It was never had: the store or Vault refused or was away.</summary>
    Failed,

    /// <summary>Its time ran out without proof that it was given back: a gap.</summary>
    Expired,

    /// <summary>Vault took the order to end it; when it has, nobody hears.</summary>
    RevocationAsked,
}

/// <summary>
/// One row of the ledger: which run of which step held which credential on which worker, and by which names Vault's own audit log knows it
/// (docs/guides/credentials.md). Never the value.
/// </summary>
public sealed record CredentialLease
{
#pragma warning disable CS1591 // docs/guides/credentials.md documents each field under the same name.
    public required string LeaseId { get; init; }
    public required string CredentialId { get; init; }
    public required long CredentialVersion { get; init; }
    public required CredentialSource Source { get; init; }
    public required SessionId SessionId { get; init; }
    public required int StepNumber { get; init; }
    public required int Attempt { get; init; }
    public required bool IsRollback { get; init; }
    public required AssignmentId AssignmentId { get; init; }
    public required WorkerId WorkerId { get; init; }
    public required LeaseState State { get; init; }
    public string? Detail { get; init; }
    public required int TtlS { get; init; }
    public required DateTimeOffset GrantedAt { get; init; }
    public DateTimeOffset? LeasedAt { get; init; }
    public required DateTimeOffset ExpiresAt { get; init; }
    public int Renewals { get; init; }
    public DateTimeOffset? RenewedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }
    public string? EndedBy { get; init; }
    public string? VaultCluster { get; init; }
    public string? VaultLeaseId { get; init; }
    public string? VaultAccessor { get; init; }

    /// <summary>The read's <c>request.id</c> in Vault's audit log. Null after a refusal, for which Vault returns no id.</summary>
    public string? VaultRequestId { get; init; }
#pragma warning restore CS1591

    /// <summary>Whether its end is not proven.</summary>
    public bool IsGap => State is LeaseState.Granted or LeaseState.Leased or LeaseState.Expired or LeaseState.RevocationAsked;

    /// <summary>Whose session it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <summary>
    /// When the server treats an open lease as abandoned. A Vault lease gets five minutes after the worker's last report, so that one late report
    /// about a short lease does not revoke the token of a running step.
    /// </summary>
    public DateTimeOffset GetAbandonTime()
    {
        var silenceEnd = (RenewedAt ?? LeasedAt ?? GrantedAt).AddMinutes(5);
        return VaultAccessor is not null && silenceEnd > ExpiresAt ? silenceEnd : ExpiresAt;
    }

    /// <summary>A lease's name: one run of one step holds a credential at most once, so a value is handed out at most once under it.</summary>
    public static string IdOf(AssignmentId assignment, int step, int attempt, bool isRollback, string credential) =>
        FormattableString.Invariant($"{assignment}/{step}/{attempt}{(isRollback ? "/rollback" : "")}/{credential}");
}

/// <summary>What a worker says about a lease that it holds.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<LeaseChange>))]
public enum LeaseChange
{
    /// <summary>It has logged in at Vault under this accessor and is about to fetch.</summary>
    Fetching,

    /// <summary>It has the value.</summary>
    Leased,

    /// <summary>The step goes on: the lease was made longer.</summary>
    Renewed,

    /// <summary>Over, proven.</summary>
    Revoked,

    /// <summary>It could not be had.</summary>
    Failed,

    /// <summary>The step is over but Vault could not be told: the lease is left to its time.</summary>
    Unproven,

    /// <summary>Vault took the order to end it and carries it out in its own time.</summary>
    RevocationAsked,
}

/// <summary>A worker's news of one lease; ids and times, never a value.</summary>
public sealed record LeaseNote
{
#pragma warning disable CS1591 // The fields of CredentialLease.
    public required string LeaseId { get; init; }
    public required LeaseChange News { get; init; }

    /// <summary>Seconds from now until it ends, at most 300 for leased and renewed.</summary>
    public int TtlS { get; init; }
    public string? VaultCluster { get; init; }
    public string? VaultLeaseId { get; init; }
    public string? VaultAccessor { get; init; }
    public string? VaultRequestId { get; init; }

    /// <summary>How long the fetch took.</summary>
    public int? FetchMs { get; init; }

    /// <summary>Plain words, never a secret.</summary>
    public string? Detail { get; init; }
#pragma warning restore CS1591
}
