using Cavra.Actors.Credentials;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Adds unconfirmed lease revocations to a session's view. They are read from the ledger, which can still change after the session has
/// ended.
/// </summary>
public sealed class SessionLeaseGapReader(ICredentialLedger ledger)
{
    private const int MaxLeases = 100;

    /// <summary>Returns the view with any unconfirmed revocations added.</summary>
    public async Task<SessionView> AddLeaseGapsAsync(SessionView session, CancellationToken cancellationToken)
    {
        // A step that failed while it fetched credentials does not list them as used.
        if (session.Summary is not { Complete: false } && session.Steps.All(step => step.CredentialsUsed.IsDefaultOrEmpty && step.Reason is null))
            return session;
        var leases = await ledger.ListLeasesAsync(
            session.TenantId, new LeaseFilter(session.SessionId, GapsOnly: true), MaxLeases, null, cancellationToken);
        var gaps = LeaseGap.FindGaps(leases.Items, hasSessionEnded: session.CompletedAt is not null);
        return gaps.IsEmpty ? session : session with { LeaseGaps = gaps };
    }
}
