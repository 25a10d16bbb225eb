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
public sealed partial class LeaseKeeper(
    ICredentialLedger ledger,
    CredentialLeases leases,
    VaultRevoker revoker,
    TimeProvider time,
    ILogger<LeaseKeeper> log
) : RepeatedWork(TimeSpan.FromSeconds(5), time)
{
    /// <summary>How long a worker has to revoke its leases after its assignment ends, before the server revokes them.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private const string Self = "system";

    /// <inheritdoc/>
    public override async Task Look(CancellationToken cancellationToken)
    {
        var now = Time.GetUtcNow();
        foreach (var left in await ledger.Left(now - Grace, now, cancellationToken))
        {
            using var correlation = VaultCorrelation.BeginStep(
                left.SessionId.Value, left.StepNumber, left.Attempt, ("lease", left.LeaseId), ("purpose", "cleanup"));
            var (state, problem) = left.VaultAccessor is null ? default : await revoker.Revoke(left, cancellationToken);
            if (state is not null)
                await End(left, state.Value, state == LeaseState.Revoked
                    ? "revoked in Vault by the server because the worker did not revoke it"
                    : "the server asked Vault to revoke the worker's token; Vault revokes its leases asynchronously");
            else if (left.GetAbandonTime() <= now)
                await End(left, LeaseState.Expired, problem ?? left.Detail ?? "revocation was not confirmed");
            else if (problem is not null && problem != left.Detail)
                await ledger.Note(left.WorkerId, new LeaseNote { LeaseId = left.LeaseId, News = LeaseChange.Unproven, Detail = problem }, now);
        }
    }

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst) => LogNotLooked(error);

    private async Task End(CredentialLease left, LeaseState state, string detail)
    {
        if (await ledger.End(left.LeaseId, state, Self, detail, Time.GetUtcNow()) is not { } row) return;
        if (state == LeaseState.Revoked) await leases.Tell(row, revoked: true);
        else if (state == LeaseState.Expired) LogGap(row.LeaseId, row.WorkerId.Value, row.SessionId.Value.ToString(CultureInfo.InvariantCulture));
    }

    [LoggerMessage(
        5411,
        LogLevel.Warning,
        "Lease {LeaseId} of worker {WorkerId}, run {SessionId}, expired and its revocation was not confirmed"
    )]
    private partial void LogGap(string leaseId, string workerId, string sessionId);

    [LoggerMessage(5412, LogLevel.Warning, "The credential lease ledger is temporarily unavailable")]
    private partial void LogNotLooked(Exception error);
}
