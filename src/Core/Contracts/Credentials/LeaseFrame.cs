using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Credentials;

/// <summary>
/// A lease began or ended, as the host tells the session after the ledger has it. Not a frame of the channel: an agent cannot send it.
/// </summary>
[GenerateSerializer, Alias("cavra.lease-frame"), Immutable]
public sealed record LeaseFrame : SessionFrame
{
#pragma warning disable CS1591 // The fields of CredentialLease.
    [Id(0)] public required int StepNumber { get; init; }
    [Id(1)] public required int Attempt { get; init; }
    [Id(2)] public required bool IsRollback { get; init; }
    [Id(3)] public required string LeaseId { get; init; }
    [Id(4)] public required string CredentialId { get; init; }
    [Id(5)] public required int TtlS { get; init; }

    /// <summary>True when it ended, proven; false when it began.</summary>
    [Id(6)] public required bool Revoked { get; init; }
#pragma warning restore CS1591

    /// <summary>The frame about a row of the ledger.</summary>
    public static LeaseFrame Of(CredentialLease lease, bool revoked) => new()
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
