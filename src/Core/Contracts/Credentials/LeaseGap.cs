namespace Cavra.Actors.Credentials;

/// <summary>A credential that may still be valid after its step, because its revocation is not confirmed.</summary>
/// <param name="LeaseId">The lease's ID in the ledger.</param>
/// <param name="CredentialId">The credential's ID.</param>
/// <param name="StepNumber">The step that held the credential.</param>
/// <param name="State">The lease's state.</param>
/// <param name="Detail">Why the revocation is not confirmed, if known.</param>
[GenerateSerializer, Alias("cavra.lease-gap"), Immutable]
public sealed record LeaseGap(string LeaseId, string CredentialId, int StepNumber, LeaseState State, string? Detail)
{
    /// <summary>
    /// Returns the gaps among a session's leases. In an active session, an open lease with no reported problem is still in use and is not a
    /// gap.
    /// </summary>
    public static ImmutableArray<LeaseGap> FindGaps(IEnumerable<CredentialLease> leases, bool hasSessionEnded) =>
    [
        .. leases
            .Where(lease => lease.IsGap)
            .Where(lease => hasSessionEnded || lease.Detail is not null || lease.State is LeaseState.Expired or LeaseState.RevocationAsked)
            .OrderBy(lease => lease.GrantedAt)
            .Select(lease => new LeaseGap(lease.LeaseId, lease.CredentialId, lease.StepNumber, lease.State, lease.Detail)),
    ];
}
