using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Leases credentials to workers and records each lease in the ledger (docs/guides/credentials.md). Workers are not trusted, so a worker
/// gets only the credentials of its current step attempt, and only once. The order is: the session authorizes the request, the ledger
/// stores the lease, the value is decrypted, the session records the event, and the value is returned.
/// </summary>
public sealed partial class CredentialLeaseService(
    IGrainFactory grains,
    ICredentialStore store,
    ICredentialLedger ledger,
    SealedValueService values,
    LoginSharingPolicy loginSharing,
    IAuditLog audit,
    LeaseMetrics metrics,
    TimeProvider time,
    ILogger<CredentialLeaseService> log
)
{
    /// <summary>The maximum lease duration, in seconds.</summary>
    public const int MaxLeaseSeconds = 300;

    /// <summary>
    /// Leases the credentials of a step attempt. The caller must dispose the granted leases. A refusal contains the error code for the
    /// worker.
    /// </summary>
    public async Task<(GrantedLeaseCollection? Granted, Refusal? Refusal)> LeaseCredentialsAsync(
        WorkerId worker, CredentialRun attempt, string? traceId)
    {
        var session = grains.GetGrain<IExecutionSession>(attempt.SessionId.Value);
        var permit = await session.AuthorizeCredentialsAsync(worker, attempt);
        // Runs while the lease and its audit entry are written.
        var canShareLogins = loginSharing.CanShareLoginsAsync(permit);
        var (rows, refusal) = permit.Refusal is { } refused ? ([], refused) : await BuildLeaseRowsAsync(worker, attempt, permit);
        if (refusal is null && !rows.IsEmpty && !await ledger.TryGrantLeasesAsync(rows))
            refusal = Refusal.Create(ApiError.LeaseReplayed, "the credentials for this attempt were already issued and cannot be issued again");
        if (permit.Tenant.Value is not null && (!permit.Uses.IsEmpty || permit.ShellStateScope is null))
            await WriteAuditEntryAsync(worker, permit, attempt, refusal, traceId);
        if (refusal is not null)
        {
            LogLeaseRefused(worker.Value, attempt.SessionId.Value, attempt.StepNumber, attempt.Attempt, refusal.Code);
            return (null, refusal);
        }

        return await DecryptAndGrantLeasesAsync(session, worker, permit, rows, await canShareLogins);
    }

    /// <summary>Adds the key for the step's shell state. Without an installation key, steps can still share values that are not secret.</summary>
    private async Task AddShellStateKeyAsync(GrantedLeaseCollection granted, CredentialPermit permit)
    {
        if (permit.ShellStateScope is not { } scope)
            return;
        try
        {
            var key = await ShellStateKeyProvider.DeriveKeyAsync(values, permit.Tenant, scope);
            granted.Add(new GrantedLease(ShellState.KeyId, ShellState.KeyId, MaxLeaseSeconds, CredentialSource.Local, key));
        }
        catch (SealedValueException e)
        {
            LogCredentialStoreError(e.Message);
        }
    }

    /// <summary>
    /// Applies a worker's lease updates in order. Updates for leases that have ended or belong to another worker are ignored.
    /// </summary>
    public async Task RecordLeaseUpdatesAsync(WorkerId worker, CredentialRun attempt, ImmutableArray<LeaseNote> updates)
    {
        foreach (var update in updates)
        {
            // A lease ID starts with its assignment ID. Check it so that an update never reaches another session's grain.
            if (!update.LeaseId.StartsWith(attempt.AssignmentId.Value + "/", StringComparison.Ordinal))
                continue;
            if (await ledger.ApplyLeaseUpdateAsync(worker, update, time.GetUtcNow()) is not { } row || row.SessionId != attempt.SessionId)
                continue;
            if (update is { News: LeaseChange.Leased, FetchMs: { } fetchMs })
                metrics.RecordFetchDuration(update.VaultCluster ?? "vault", TimeSpan.FromMilliseconds(fetchMs));
            if (update.News is LeaseChange.Leased or LeaseChange.Revoked)
                await NotifySessionAsync(row, update.News == LeaseChange.Revoked);
            if (update.News is LeaseChange.Failed or LeaseChange.Unproven)
                LogLeaseProblem(worker.Value, update.LeaseId, update.News, update.Detail ?? "");
        }
    }

    /// <summary>
    /// Reports a lease or its revocation to the session. Returns false if the session is unreachable or refuses the report, which is
    /// harmless if it has ended or moved on.
    /// </summary>
    public async Task<bool> NotifySessionAsync(CredentialLease lease, bool revoked)
    {
        try
        {
            var receipts = await grains.GetGrain<IExecutionSession>(lease.SessionId.Value)
                .ReportFramesAsync(lease.WorkerId, [LeaseFrame.FromLease(lease, revoked)]);
            return receipts[0].Accepted;
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            LogSessionNotifyFailed(e, lease.LeaseId);
            return false;
        }
    }

    private async Task<(ImmutableArray<CredentialLease> Rows, Refusal? Refusal)> BuildLeaseRowsAsync(
        WorkerId worker, CredentialRun attempt, CredentialPermit permit)
    {
        var now = time.GetUtcNow();
        var rows = ImmutableArray.CreateBuilder<CredentialLease>(permit.Uses.Length);
        foreach (var use in permit.Uses)
        {
            // Read the credential again: it may have been removed or moved to another environment since the plan was created.
            var stored = await store.FindByIdAsync(permit.Tenant, use.Id, CancellationToken.None);
            if (stored.Count == 0) return ([], Refusal.Create(ApiError.UnknownCredential, $"credential {use.Id} no longer exists"));
            if (stored.FirstOrDefault(v => v.Scope == permit.Environment) is not { } credential)
            {
                var environment = WireNames<TargetEnvironment>.GetName(permit.Environment);
                return ([], Refusal.Create(ApiError.CredentialScope, $"credential {use.Id} no longer has a value for {environment}"));
            }

            var ttl = Math.Clamp(use.TtlSeconds, 1, MaxLeaseSeconds);
            var isLocal = credential.Source == CredentialSource.Local;
            rows.Add(new CredentialLease
            {
                LeaseId = CredentialLease.CreateLeaseId(attempt.AssignmentId, attempt.StepNumber, attempt.Attempt, attempt.IsRollback, use.Id),
                Tenant = permit.Tenant,
                CredentialId = use.Id,
                CredentialVersion = credential.Version,
                Source = credential.Source,
                SessionId = attempt.SessionId,
                StepNumber = attempt.StepNumber,
                Attempt = attempt.Attempt,
                IsRollback = attempt.IsRollback,
                AssignmentId = attempt.AssignmentId,
                WorkerId = worker,
                State = isLocal ? LeaseState.Leased : LeaseState.Granted,
                TtlS = ttl,
                GrantedAt = now,
                LeasedAt = isLocal ? now : null,
                ExpiresAt = now + TimeSpan.FromSeconds(ttl),
            });
        }

        return (rows.DrainToImmutable(), null);
    }

    private async Task<(GrantedLeaseCollection? Granted, Refusal? Refusal)> DecryptAndGrantLeasesAsync(
        IExecutionSession session,
        WorkerId worker,
        CredentialPermit permit,
        ImmutableArray<CredentialLease> rows,
        bool canShareLogins
    )
    {
        var granted = new GrantedLeaseCollection();
        var problem = Refusal.Create(ApiError.StaleAssignment, "the run is no longer executing this step");
        try
        {
            foreach (var row in rows)
            {
                var started = time.GetTimestamp();
                var token = canShareLogins ? LoginSharingToken.ForLease(row, permit.Environment, permit.ParentId!.Value, permit.Requester!) : null;
                granted.Add(await DecryptLeaseAsync(row, permit.Environment) with { SharingToken = token?.ToString() });
                if (row.Source == CredentialSource.Local)
                    metrics.RecordFetchDuration("local", time.GetElapsedTime(started));
            }

            await AddShellStateKeyAsync(granted, permit);
            var frames = rows.Where(r => r.Source == CredentialSource.Local)
                .Select(r => (SessionFrame)LeaseFrame.FromLease(r, revoked: false))
                .ToImmutableArray();
            if (frames.IsEmpty || (await session.ReportFramesAsync(worker, frames)).All(r => r.Accepted))
                return (granted, null);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            LogCredentialStoreError(e.Message);
            problem = Refusal.Create(ApiError.CredentialError, e.Message);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            problem = Refusal.Create(ApiError.Unavailable, "the server could not read the run's state, so no credentials were issued");
        }

        granted.Dispose();
        foreach (var row in rows)
        {
            await ledger.EndLeaseAsync(row.LeaseId, LeaseState.Failed, "system", problem.Detail, time.GetUtcNow());
            await NotifySessionAsync(row, revoked: true);
        }

        return (null, problem);
    }

    private async Task<GrantedLease> DecryptLeaseAsync(CredentialLease row, TargetEnvironment environment)
    {
        var credential = (await store.FindByIdAsync(row.Tenant, row.CredentialId, CancellationToken.None))
            .FirstOrDefault(v => v.Scope == environment);
        var value =
            credential is { Source: CredentialSource.Local } && credential.Version == row.CredentialVersion
                ? await values.LoadAndDecryptAsync(
                    SealedValueName.ForCredential(
                        row.Tenant.Value,
                        row.CredentialId,
                        WireNames<TargetEnvironment>.GetName(credential.Scope),
                        row.CredentialVersion
                    ),
                    CancellationToken.None
                )
                : null;
        return new GrantedLease(row.LeaseId, row.CredentialId, row.TtlS, row.Source, value)
        {
            VaultMount = credential?.VaultMount,
            VaultPath = credential?.VaultPath,
            VaultField = credential?.VaultField,
        };
    }

    private Task WriteAuditEntryAsync(WorkerId worker, CredentialPermit permit, CredentialRun attempt, Refusal? refusal, string? traceId) =>
        audit.WriteEntryAsync(
            new(
                time.GetUtcNow(),
                "worker:" + worker.Value,
                permit.Tenant,
                "credential.lease",
                FormattableString.Invariant($"{attempt.SessionId}/{attempt.StepNumber}"),
                refusal?.Code ?? "ok",
                null,
                traceId,
                FormattableString.Invariant($"{attempt.AssignmentId} attempt {attempt.Attempt}: {string.Join(", ", permit.Uses.Select(u => u.Id))}")
            ),
            CancellationToken.None
        );

    [LoggerMessage(
        5405,
        LogLevel.Warning,
        "Denied credentials to worker {WorkerId} for run {SessionId}, step {StepNumber}, attempt {Attempt}: {Code}"
    )]
    private partial void LogLeaseRefused(string workerId, long sessionId, int stepNumber, int attempt, string code);

    [LoggerMessage(5402, LogLevel.Warning, "Worker {WorkerId}, lease {LeaseId}: {News} {Detail}")]
    private partial void LogLeaseProblem(string workerId, string leaseId, LeaseChange news, string detail);

    [LoggerMessage(5403, LogLevel.Warning, "Failed to notify the run about lease {LeaseId}; the update was saved in the lease records anyway")]
    private partial void LogSessionNotifyFailed(Exception error, string leaseId);

    [LoggerMessage(5404, LogLevel.Error, "Encrypted credential store error: {Problem}")]
    private partial void LogCredentialStoreError(string problem);
}
