using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>Revokes a step's leases and reports the outcome to the ledger.</summary>
internal sealed partial class CredentialLeaseManager
{
    private const int MaxReportAttempts = 10;
    private const string RevocationQueued =
        "Vault revoked the token and will revoke its leases later; so that the worker can confirm revocations, grant it the 'update' capability on sys/leases/revoke";

    // The revocation result for each Vault lease: null if confirmed, otherwise the error.
    private readonly Dictionary<string, string?> _revocations = new(StringComparer.Ordinal);

    /// <summary>
    /// Wipes the secret values, revokes what Vault issued and reports to the lease ledger. The values are wiped first because the other
    /// actions can be slow.
    /// </summary>
    /// <param name="processesExited">
    /// Whether all of the step's processes are confirmed to have exited. If not, one may still hold a stored value.
    /// </param>
    /// <param name="failure">The reason why the step did not get its credentials, or null if it ran.</param>
    internal async Task ReleaseLeasesAsync(bool processesExited, string? failure)
    {
        await _renewalCts.CancelAsync();
        await _renewalTask;
        // A step can fail and finish before the next renewal detects that a lease expired, so check here too.
        foreach (var lease in granted.Items.Where(
            lease => failure is null && IsLeasedAtVault(lease) && _renewalSchedule.TryRemoveExpired(lease.LeaseId)))
            MarkExpired(lease, "the lease was not renewed in time");
        granted.Dispose();
        foreach (var secret in _secrets.Values)
            secret.Wipe();
        await RevokeLeasesAsync();
        var tokenProblem = await RevokeTokenAsync();
        Dispose();
        await ReportToLedgerAsync([.. granted.Items.Select(lease => BuildFinalLeaseNote(lease, processesExited, failure, tokenProblem))]);
    }

    private LeaseNote BuildFinalLeaseNote(GrantedLease lease, bool processesExited, string? failure, string? tokenProblem)
    {
        if (lease.Source == CredentialSource.Local)
            return processesExited
                ? CreateLeaseNote(lease, LeaseChange.Revoked)
                : CreateLeaseNote(lease, LeaseChange.Unproven) with
                { Detail = "one of the step's processes could not be killed and may still hold the credential" };
        var wasRead = _secrets.ContainsKey(lease.LeaseId);
        var hasResult = _revocations.TryGetValue(lease.LeaseId, out var leaseProblem);
        var expiry = _expiryReasons.GetValueOrDefault(lease.LeaseId);
        var (change, detail) = (leaseProblem ?? tokenProblem) is { } problem ? (LeaseChange.Unproven, problem)
            : !wasRead && lease.LeaseId != _unconfirmedLeaseId ? (LeaseChange.Failed, failure)
            : hasResult || (wasRead && !IsLeasedAtVault(lease)) ? (LeaseChange.Revoked, expiry)
            : (LeaseChange.RevocationAsked, expiry ?? RevocationQueued);
        return CreateLeaseNote(lease, change) with { Detail = SanitizeDetail(detail) };
    }

    /// <summary>
    /// Revokes the leases one at a time and waits for each. Vault's default policy does not allow this; in that case the leases end,
    /// unconfirmed, when the token is revoked.
    /// </summary>
    private async Task RevokeLeasesAsync()
    {
        string? outage = null;
        foreach (var lease in granted.Items.Where(IsLeasedAtVault))
        {
            using var correlation = BeginCorrelationScope(lease);
            try
            {
                if (outage is null) await _session!.Client.RevokeLeaseAsync(_session.Token, _secrets[lease.LeaseId].LeaseId, CancellationToken.None);
                _revocations[lease.LeaseId] = outage;
            }
            catch (VaultException error) when (error.Status == 403)
            {
                return;
            }
            catch (VaultException error)
            {
                LogRevocationFailed(log, run.SessionId.Value, run.StepNumber, error.Message);
                _revocations[lease.LeaseId] = error.Message;
                // Skip the remaining leases only during an outage. Other failures affect a single lease, such as a database user that
                // cannot be dropped.
                if (error.Status is null or 503) outage = error.Message;
            }
        }
    }

    /// <summary>
    /// Revokes the Vault token, which also ends leases whose responses were lost. Returns the error message, or null on success.
    /// </summary>
    private async Task<string?> RevokeTokenAsync()
    {
        using var correlation = BeginCorrelationScope();
        try
        {
            if (_session is not null) await _session.RevokeTokenAsync(CancellationToken.None);
            return null;
        }
        catch (VaultException error)
        {
            LogRevocationFailed(log, run.SessionId.Value, run.StepNumber, error.Message);
            return error.Message;
        }
    }

    private async Task ReportToLedgerAsync(ImmutableArray<LeaseNote> notes)
    {
        var backoff = new JitteredBackoff(Random.Shared);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await server.ReportLeaseOutcomesAsync(run, notes, CancellationToken.None);
                return;
            }
            catch (Exception error) when (error is OrchestratorClientException or ObjectDisposedException)
            {
                if (attempt == MaxReportAttempts || error is ObjectDisposedException or OrchestratorClientException { IsPermanent: true })
                {
                    LogLeaseReportFailed(log, run.SessionId.Value, run.StepNumber, error.Message);
                    return;
                }
            }

            await Task.Delay(backoff.GetNextDelay(), time, CancellationToken.None);
        }
    }
}
