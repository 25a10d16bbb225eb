using Cavra.Actors.Queries;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Credentials;

/// <summary>
/// Notifies a session that a lease started or ended. It is not part of the worker protocol, so a worker cannot send it.
/// </summary>
[GenerateSerializer, Alias("cavra.lease-frame"), Immutable]
public sealed record LeaseFrame : SessionFrame
{
    [Id(0)] public required int StepNumber { get; init; }
    [Id(1)] public required int Attempt { get; init; }
    [Id(2)] public required bool IsRollback { get; init; }
    [Id(3)] public required string LeaseId { get; init; }
    [Id(4)] public required string CredentialId { get; init; }
    [Id(5)] public required int TtlS { get; init; }

    /// <summary>True if the lease is confirmed to have ended; false if the lease started.</summary>
    [Id(6)] public required bool Revoked { get; init; }

    /// <summary>The credential's version if the session must add the lease to the ledger, or null if it is already there.</summary>
    [Id(260)] public long? VersionToRecord { get; init; }

    /// <summary>An audit entry to commit with the lease.</summary>
    [Id(261)] public AuditEntry? Audit { get; init; }

    public static LeaseFrame FromLease(CredentialLease lease, bool revoked) => new()
    {
        SessionId = lease.SessionId,
        AssignmentId = lease.AssignmentId,
        StepNumber = lease.StepNumber,
        Attempt = lease.Attempt,
        IsRollback = lease.IsRollback,
        LeaseId = lease.LeaseId,
        CredentialId = lease.CredentialId,
        TtlS = lease.TtlS,
        Revoked = revoked,
    };
}
