using Cavra.Actors.Credentials;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Adds unconfirmed lease revocations to a session's view. They are read from the ledger, which can still change after the session has
/// ended.
/// </summary>
public sealed class RunLeaseGaps(ICredentialLedger ledger)
{
    private const int MaxLeases = 100;

    /// <summary>Returns the view with any unconfirmed revocations added.</summary>
    public async Task<SessionView> AddToAsync(SessionView run, CancellationToken cancellationToken)
    {
        // A step that failed while it fetched credentials does not list them as used.
        if (run.Steps.All(step => step.CredentialsUsed.IsDefaultOrEmpty && step.Reason is null)) return run;
        var leases = await ledger.List(run.TenantId, new LeaseFilter(run.SessionId, Gaps: true), MaxLeases, null, cancellationToken);
        var gaps = LeaseGap.Find(leases.Items, hasRunEnded: run.CompletedAt is not null);
        return gaps.IsEmpty ? run : run with { LeaseGaps = gaps };
    }
}
