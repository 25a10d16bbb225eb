using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Leases credentials to workers and records each lease in the ledger (docs/guides/secrets.md). Workers are not trusted, so a worker
/// gets only the credentials of its current step attempt, before it starts. The order is: the session authorizes the request, the ledger
/// stores the lease, the value is decrypted, the session records the event, and the value is returned. For an ad hoc read with local
/// credentials, the session stores the lease, its audit entry and the event in one commit.
/// </summary>
public sealed partial class CredentialLeaseService(
    IGrainFactory grains,
    ICredentialStore store,
    ICredentialLedger ledger,
    SealedValueService values,
    LoginSharingPolicy loginSharing,
    LocalWorkerChannelRegistry channels,
    IAuditLog audit,
    LeaseMetrics metrics,
    TimeProvider time,
    ILogger<CredentialLeaseService> log
)
{
    /// <summary>The maximum lease duration, in seconds.</summary>
    public const int MaxLeaseSeconds = 300;

    private static readonly Refusal Replayed =
        Refusal.Create(ApiError.LeaseReplayed, "the credentials for this attempt were already issued and cannot be issued again");

    private static readonly Refusal Unavailable =
        Refusal.Create(ApiError.Unavailable, "the server could not read the run's state, so no credentials were issued");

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
        var request = new LeaseRequest(worker, attempt, permit, rows, traceId);
        var isCombined = permit.CanCombineCommits && !rows.IsEmpty && rows.All(row => row.Source == CredentialSource.Local);
        if (!isCombined && await RecordRequestAsync(request, refusal) is { } denied) return (null, denied);

        var granted = new GrantedLeaseCollection();
        try
        {
            refusal = await DecryptAndReportAsync(request, granted, isCombined, await canShareLogins);
        }
        catch
        {
            granted.Dispose();
            throw;
        }

        if (refusal is null)
        {
            if (isCombined) channels.FindLink(worker)?.BeginRead(attempt.SessionId);
            return (granted, null);
        }

        granted.Dispose();
        return (null, await RecordFailureAsync(request, refusal, isCombined));
    }

    /// <summary>Stores the leases unless the request is refused, and audits it. Returns the refusal, if any.</summary>
    private async Task<Refusal?> RecordRequestAsync(LeaseRequest request, Refusal? refusal)
    {
        var (worker, attempt, permit, rows, traceId) = request;
        if (refusal is null && !rows.IsEmpty && !await ledger.TryGrantLeasesAsync(rows))
            refusal = Replayed;
        if (permit.Tenant.Value is not null && (!permit.Uses.IsEmpty || permit.ShellStateScope is null))
            await audit.WriteEntryAsync(CreateAuditEntry(worker, permit, attempt, refusal, traceId), CancellationToken.None);
        if (refusal is not null)
            LogLeaseRefused(worker.Value, attempt.SessionId.Value, attempt.StepNumber, attempt.Attempt, refusal.Code);
        return refusal;
    }

    private async Task<Refusal?> RecordFailureAsync(LeaseRequest request, Refusal problem, bool isCombined)
    {
        if (isCombined)
        {
            await RecordRequestAsync(request, problem);
            // Only a commit with an unknown outcome can have stored this request's leases. Any others belong to a concurrent request.
            var isNew = await ledger.TryGrantLeasesAsync(request.Rows);
            if (!isNew && problem.Code != ApiError.Unavailable) return problem;
        }

        foreach (var row in request.Rows)
        {
            await ledger.EndLeaseAsync(row.LeaseId, LeaseState.Failed, "system", problem.Detail, time.GetUtcNow());
            await NotifySessionAsync(row, revoked: true);
        }

        return problem;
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
            if (update.News == LeaseChange.Revoked && channels.FindLink(worker)?.TryAddToRead(LeaseFrame.FromLease(row, revoked: true)) == true)
                continue;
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
        var suffix = attempt.LostLeases is > 0 and <= CredentialRun.MaxLostLeases ? FormattableString.Invariant($"/{attempt.LostLeases}") : "";
        var rows = ImmutableArray.CreateBuilder<CredentialLease>(permit.Uses.Length);
        foreach (var use in permit.Uses)
        {
            var (source, version, refusal) = await FindSourceAsync(permit, use);
            if (refusal is not null) return ([], refusal);
            var ttl = Math.Clamp(use.TtlSeconds, 1, MaxLeaseSeconds);
            var isLocal = source == CredentialSource.Local;
            rows.Add(new CredentialLease
            {
                LeaseId = CredentialLease.CreateLeaseId(attempt.AssignmentId, attempt.StepNumber, attempt.Attempt, attempt.IsRollback, use.Id)
                    + suffix,
                Tenant = permit.Tenant,
                CredentialId = use.Id,
                CredentialVersion = version,
                Source = source,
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

    private async Task<(CredentialSource Source, long Version, Refusal? Refusal)> FindSourceAsync(CredentialPermit permit, CredentialUse use)
    {
        // A secret input is stored in its plan, and never changes.
        if (use.SealedValue is not null) return (CredentialSource.Local, 1, null);

        // Read the credential again: it may have been removed or moved to another environment since the plan was created.
        var stored = await store.FindByIdAsync(permit.Tenant, use.Id, CancellationToken.None);
        if (stored.Count == 0) return (default, 0, Refusal.Create(ApiError.UnknownCredential, $"credential {use.Id} no longer exists"));
        if (stored.FirstOrDefault(v => v.Scope == permit.Environment) is { } credential) return (credential.Source, credential.Version, null);
        var environment = WireNames<TargetEnvironment>.GetName(permit.Environment);
        return (default, 0, Refusal.Create(ApiError.CredentialScope, $"credential {use.Id} no longer has a value for {environment}"));
    }

    private async Task<Refusal?> DecryptAndReportAsync(LeaseRequest request, GrantedLeaseCollection granted, bool isCombined, bool canShareLogins)
    {
        var permit = request.Permit;
        try
        {
            foreach (var row in request.Rows)
            {
                var started = time.GetTimestamp();
                var token = canShareLogins ? LoginSharingToken.ForLease(row, permit.Environment, permit.ParentId!.Value, permit.Requester!) : null;
                granted.Add(await DecryptLeaseAsync(row, permit) with { SharingToken = token?.ToString() });
                if (row.Source == CredentialSource.Local)
                    metrics.RecordFetchDuration("local", time.GetElapsedTime(started));
            }

            await AddShellStateKeyAsync(granted, permit);
            return await ReportLocalLeasesAsync(request, isCombined);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            LogCredentialStoreError(e.Message);
            return Refusal.Create(ApiError.CredentialError, e.Message);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            return Unavailable;
        }
    }

    private async Task<Refusal?> ReportLocalLeasesAsync(LeaseRequest request, bool isCombined)
    {
        var (worker, attempt, permit, rows, traceId) = request;
        var frames = rows.Where(row => row.Source == CredentialSource.Local)
            .Select(row => LeaseFrame.FromLease(row, revoked: false) with { VersionToRecord = isCombined ? row.CredentialVersion : null })
            .ToArray();
        if (frames.Length == 0) return null;
        if (isCombined) frames[0] = frames[0] with { Audit = CreateAuditEntry(worker, permit, attempt, null, traceId) };
        var receipts = await grains.GetGrain<IExecutionSession>(attempt.SessionId.Value).ReportFramesAsync(worker, [.. frames]);
        if (isCombined && receipts.Any(receipt => receipt.Duplicate)) return Replayed;
        if (receipts.Any(receipt => ApiError.IsAnyOf(receipt.Code, ApiError.Unavailable))) return Unavailable;
        if (receipts.All(receipt => receipt.Accepted)) return null;
        return Refusal.Create(ApiError.StaleAssignment, "the run is no longer executing this step");
    }

    private async Task<GrantedLease> DecryptLeaseAsync(CredentialLease row, CredentialPermit permit)
    {
        if (permit.Uses.First(use => use.Id == row.CredentialId) is { SealedValue: not null } input)
            return new(row.LeaseId, row.CredentialId, row.TtlS, row.Source, await SecretInputProtector.OpenAsync(values, row.Tenant, input));
        var credential = (await store.FindByIdAsync(row.Tenant, row.CredentialId, CancellationToken.None))
            .FirstOrDefault(v => v.Scope == permit.Environment);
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

    private AuditEntry CreateAuditEntry(WorkerId worker, CredentialPermit permit, CredentialRun attempt, Refusal? refusal, string? traceId) => new(
        time.GetUtcNow(),
        "worker:" + worker.Value,
        permit.Tenant,
        "credential.lease",
        FormattableString.Invariant($"{attempt.SessionId}/{attempt.StepNumber}"),
        refusal?.Code ?? "ok",
        null,
        traceId,
        FormattableString.Invariant($"{attempt.AssignmentId} attempt {attempt.Attempt}: {string.Join(", ", permit.Uses.Select(u => u.Id))}"));

    private sealed record LeaseRequest(
        WorkerId Worker, CredentialRun Attempt, CredentialPermit Permit, ImmutableArray<CredentialLease> Rows, string? TraceId);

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
