using Cavra.Actors.Application.Operations;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Ends abandoned leases: those whose worker died or left without revoking them, and those that have expired. With its own token
/// (<c>CAVRA_VAULT__REVOKER_TOKEN_FILE</c>), it revokes them in Vault by the accessor stored in the ledger. A lease that cannot be revoked
/// is left to expire and is then recorded in the ledger as a gap.
/// </summary>
public sealed partial class LeaseCleanupService(
    ICredentialLedger ledger,
    CredentialLeaseService leases,
    VaultRevoker revoker,
    TimeProvider time,
    ILogger<LeaseCleanupService> log
) : PeriodicService(TimeSpan.FromSeconds(5), time)
{
    /// <summary>How long a worker has to revoke its leases after its assignment ends, before the server revokes them.</summary>
    public static readonly TimeSpan RevocationGracePeriod = TimeSpan.FromSeconds(10);

    private const string SystemSubject = "system";

    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Time.GetUtcNow();
        foreach (var lease in await ledger.FindAbandonedLeasesAsync(now - RevocationGracePeriod, now, cancellationToken))
        {
            using var correlation = VaultCorrelation.BeginStepScope(
                lease.SessionId.Value, lease.StepNumber, lease.Attempt, ("lease", lease.LeaseId), ("purpose", "cleanup"));
            var (state, problem) = lease.VaultAccessor is null ? default : await revoker.RevokeAbandonedLeaseAsync(lease, cancellationToken);
            if (state is not null)
                await EndLeaseAsync(lease, state.Value, state == LeaseState.Revoked
                    ? "revoked in Vault by the server because the worker did not revoke it"
                    : "the server asked Vault to revoke the worker's token; Vault revokes the token's leases asynchronously");
            else if (lease.GetAbandonTime() <= now)
                await EndLeaseAsync(lease, LeaseState.Expired, problem ?? lease.Detail ?? "revocation was not confirmed");
            else if (problem is not null && problem != lease.Detail)
                await ledger.ApplyLeaseUpdateAsync(
                    lease.WorkerId, new LeaseNote { LeaseId = lease.LeaseId, News = LeaseChange.Unproven, Detail = problem }, now);
        }
    }

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogLedgerUnavailable(error);

    private async Task EndLeaseAsync(CredentialLease lease, LeaseState state, string detail)
    {
        var row = await ledger.EndLeaseAsync(lease.LeaseId, state, SystemSubject, detail, Time.GetUtcNow());
        if (row is null) return;
        if (state == LeaseState.Revoked) await leases.NotifySessionAsync(row, revoked: true);
        else if (state == LeaseState.Expired)
            LogRevocationUnconfirmed(row.LeaseId, row.WorkerId.Value, row.SessionId.Value.ToString(CultureInfo.InvariantCulture));
    }

    [LoggerMessage(
        5411,
        LogLevel.Warning,
        "Lease {LeaseId} (worker {WorkerId}, run {SessionId}) expired and its revocation was not confirmed"
    )]
    private partial void LogRevocationUnconfirmed(string leaseId, string workerId, string sessionId);

    [LoggerMessage(5412, LogLevel.Warning, "Credential lease records are temporarily unavailable")]
    private partial void LogLedgerUnavailable(Exception error);
}
