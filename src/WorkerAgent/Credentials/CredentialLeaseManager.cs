using System.Collections.Concurrent;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.WorkerAgent.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// Manages the credential leases of one step execution: fetches them from Vault, renews them while the step runs, then revokes and wipes
/// them. Every change is reported to the orchestrator's ledger, with IDs and times only.
/// </summary>
internal sealed partial class CredentialLeaseManager(
    WorkerId worker, CredentialRun run, GrantedLeaseCollection granted, IOrchestratorClient server, VaultAuthenticator? vault,
    TimeProvider time, ILogger log)
    : IDisposable
{
    /// <summary>The maximum lease duration. A longer lease issued by Vault is revoked.</summary>
    internal const int MaxLeaseSeconds = 300;

    private const string MaxTtlReached = "the role's max_ttl is shorter than the step's duration";
    private const string TokenLeaseKey = "the token";
    private readonly LeaseRenewalSchedule _renewalSchedule = new(time);
    private readonly CancellationTokenSource _renewalCts = new();
    private readonly Dictionary<string, VaultSecret> _secrets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string?> _requestIds = new(StringComparer.Ordinal);

    // Leases that Vault renewed for a shorter time than requested.
    private readonly HashSet<string> _cappedLeases = new(StringComparer.Ordinal);

    // Leases that expired during the step, with the reason for each. Concurrent because the step's result reads it while ReleaseLeasesAsync
    // may still be
    // running.
    private readonly ConcurrentDictionary<string, string> _expiryReasons = new(StringComparer.Ordinal);
    private VaultSession? _session;
    private bool _isTokenExpired;

    // The lease whose Vault response never arrived. Vault may have created its database user anyway.
    private string? _unconfirmedLeaseId;
    private Task _renewalTask = Task.CompletedTask;

    internal ImmutableArray<GrantedLease> Leases => granted.Items;

    /// <summary>Describes which credential expired during the step and why, or returns null if none did.</summary>
    internal string? DescribeExpiry() => granted.Items.FirstOrDefault(lease => _expiryReasons.ContainsKey(lease.LeaseId)) is { } first
        ? $"credential {first.CredentialId}: {_expiryReasons[first.LeaseId]}"
        : null;

    internal SecretBuffer GetSecretValue(GrantedLease lease) => lease.Value ?? _secrets[lease.LeaseId].Value;

    /// <summary>Returns the user name that Vault's database engine created for the lease, if any.</summary>
    internal SecretBuffer? GetDatabaseUser(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId)?.User;

    /// <summary>
    /// Fetches the secrets that are stored in Vault. The token accessor is recorded in the ledger before the first value is read, so that
    /// the orchestrator can revoke the leases if the worker dies.
    /// </summary>
    /// <exception cref="VaultException">Vault denies the request, is unavailable, or issues a lease that is too long.</exception>
    /// <exception cref="OrchestratorClientException">The orchestrator cannot be notified. Nothing is leased without a ledger entry.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal async Task FetchVaultSecretsAsync(CancellationToken cancellationToken)
    {
        var vaultLeases = granted.Items.Where(lease => lease.Source != CredentialSource.Local).ToList();
        if (vaultLeases.Count == 0)
            return;
        if (vault is null)
            throw new VaultException(
                "the credential is in Vault, but Vault is not configured on this worker. Set CAVRA_VAULT__ADDRESS and a login method");
        using var correlation = BeginCorrelationScope();
        var loginTimestamp = time.GetTimestamp();
        _session = await vault.LogInAsync(cancellationToken);
        // Track the token's expiry too, because its leases expire with it.
        if (_session.Token.TtlSeconds > 0)
            _renewalSchedule.RecordDuration(TokenLeaseKey, loginTimestamp, _session.Token.TtlSeconds);
        await server.ReportLeaseOutcomesAsync(run, [.. vaultLeases.Select(lease => CreateFetchingNote(lease, _session.Token))], cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>(vaultLeases.Count);
        foreach (var lease in vaultLeases) notes.Add(await FetchLeaseAsync(lease, cancellationToken));
        await server.ReportLeaseOutcomesAsync(run, notes.ToImmutable(), cancellationToken);
    }

    private async Task<LeaseNote> FetchLeaseAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        using var correlation = BeginCorrelationScope(lease);
        var started = time.GetTimestamp();
        var secret = await ReadSecretAsync(lease, cancellationToken);
        (_secrets[lease.LeaseId], _requestIds[lease.LeaseId]) = (secret, secret.RequestId);
        if (secret.LeaseSeconds > MaxLeaseSeconds)
            throw new VaultException(
                $"Vault issued {lease.CredentialId} for {secret.LeaseSeconds} s, but the maximum is {MaxLeaseSeconds} s. Set the role's default_ttl to 5m "
                    + "or less, and its max_ttl to at least the duration of the longest step");
        var seconds = GetTtlSeconds(lease, secret);
        if (secret.LeaseId.Length > 0)
        {
            _renewalSchedule.RecordDuration(lease.LeaseId, started, secret.LeaseSeconds);
            // The database engine does not accept a TTL on read. A renewal sets a new TTL, even a shorter one.
            if (secret.LeaseSeconds > lease.TtlSeconds) seconds = await ShortenLeaseAsync(lease, cancellationToken);
        }

        return CreateLeaseNote(lease, LeaseChange.Leased) with { TtlS = seconds, FetchMs = (int)time.GetElapsedTime(started).TotalMilliseconds };
    }

    private async Task<int> ShortenLeaseAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        try
        {
            return await RenewLeaseAsync(lease, cancellationToken);
        }
        catch (VaultException error)
        {
            throw new VaultException(
                $"the lease for {lease.CredentialId} cannot be shortened to the step's ttl of {lease.TtlSeconds} s: {error.Message}", error.Status);
        }
    }

    private async Task<VaultSecret> ReadSecretAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        try
        {
            if (lease.Source == CredentialSource.VaultKv)
                return await _session!.Client.ReadKvSecretAsync(
                    _session.Token, lease.VaultMount!, lease.VaultPath!, lease.VaultField!, cancellationToken);
            _unconfirmedLeaseId = lease.LeaseId;
            var secret = await _session!.Client.CreateDatabaseCredentialsAsync(
                _session.Token, lease.VaultMount!, lease.VaultPath!, cancellationToken);
            _unconfirmedLeaseId = null;
            return secret;
        }
        catch (VaultException error)
        {
            _requestIds[lease.LeaseId] = error.RequestId;
            if (error.Status is not null) _unconfirmedLeaseId = null;
            throw;
        }
    }

    /// <summary>Starts the background loop that renews all leases each time half of the shortest remaining lifetime has passed.</summary>
    internal void StartRenewing()
    {
        foreach (var lease in granted.Items.Where(lease => !IsLeasedAtVault(lease)))
            _renewalSchedule.RecordDuration(lease.LeaseId, time.GetTimestamp(), lease.TtlSeconds);
        _renewalTask = RunRenewalLoopAsync();
    }

    /// <summary>Called by <see cref="ReleaseLeasesAsync"/> after renewal has stopped.</summary>
    public void Dispose() => _renewalCts.Dispose();

    private async Task RunRenewalLoopAsync()
    {
        using var correlation = BeginCorrelationScope();
        try
        {
            while (true)
            {
                await Task.Delay(_renewalSchedule.GetNextRenewalDelay(), time, _renewalCts.Token);
                await RenewAllLeasesAsync(_renewalCts.Token);
            }
        }
        catch (OperationCanceledException) when (_renewalCts.IsCancellationRequested)
        {
            // The step execution has finished.
        }
    }

    private async Task RenewAllLeasesAsync(CancellationToken cancellationToken)
    {
        // Renew the token first, because all of its leases expire with it.
        await RenewTokenAsync(cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>();
        foreach (var lease in granted.Items.Where(lease => !_expiryReasons.ContainsKey(lease.LeaseId)))
        {
            using var correlation = BeginCorrelationScope(lease);
            try
            {
                notes.Add(CreateLeaseNote(lease, LeaseChange.Renewed) with { TtlS = await RenewLeaseAsync(lease, cancellationToken) });
            }
            catch (VaultException error)
            {
                // The step continues with its current credentials. The ledger keeps the last known expiry until the lease actually expires.
                LogRenewalFailed(log, lease.LeaseId, error.Message);
                if (_renewalSchedule.TryRemoveExpired(lease.LeaseId))
                    notes.Add(CreateLeaseNote(lease, LeaseChange.Unproven) with { Detail = SanitizeDetail(MarkExpired(lease, error.Message)) });
            }
        }

        try
        {
            if (notes.Count > 0)
                await server.ReportLeaseOutcomesAsync(run, notes.ToImmutable(), cancellationToken);
        }
        catch (OrchestratorClientException error)
        {
            LogLeaseReportFailed(log, run.SessionId.Value, run.StepNumber, error.Message);
        }
    }

    private async Task RenewTokenAsync(CancellationToken cancellationToken)
    {
        if (_isTokenExpired || _session is not { Token.TtlSeconds: > 0 } session)
            return;
        try
        {
            var requestedAt = time.GetTimestamp();
            _renewalSchedule.RecordDuration(TokenLeaseKey, requestedAt, await session.RenewTokenAsync(MaxLeaseSeconds, cancellationToken));
        }
        catch (VaultException error)
        {
            LogRenewalFailed(log, TokenLeaseKey, error.Message);
        }

        if (!_renewalSchedule.TryRemoveExpired(TokenLeaseKey))
            return;
        _isTokenExpired = true;
        foreach (var lease in granted.Items.Where(IsLeasedAtVault))
            _renewalSchedule.RecordDuration(lease.LeaseId, time.GetTimestamp(), 0);
    }

    private async Task<int> RenewLeaseAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        var requestedAt = time.GetTimestamp();
        if (!IsLeasedAtVault(lease))
        {
            _renewalSchedule.RecordDuration(lease.LeaseId, requestedAt, lease.TtlSeconds);
            return lease.TtlSeconds;
        }

        var id = _secrets[lease.LeaseId].LeaseId;
        var seconds = await _session!.RenewLeaseAsync(id, lease.TtlSeconds, cancellationToken);
        if (seconds > MaxLeaseSeconds)
        {
            await _session.Client.RevokeLeaseAsync(_session.Token, id, cancellationToken);
            _renewalSchedule.RecordDuration(lease.LeaseId, requestedAt, 0);
            throw new VaultException($"Vault renewed the lease for {seconds} s, but the maximum is {MaxLeaseSeconds} s, so the lease was revoked");
        }

        _renewalSchedule.RecordDuration(lease.LeaseId, requestedAt, seconds);
        if (seconds < lease.TtlSeconds) _cappedLeases.Add(lease.LeaseId);
        return seconds > 0 ? seconds : throw new VaultException(MaxTtlReached);
    }

    private string MarkExpired(GrantedLease lease, string lastProblem)
    {
        // After `max_ttl`, Vault reports only "lease not found", so substitute the real reason.
        var reason = _cappedLeases.Contains(lease.LeaseId) ? MaxTtlReached : lastProblem;
        LogLeaseExpired(log, run.SessionId.Value, run.StepNumber, lease.CredentialId, reason);
        return _expiryReasons.GetOrAdd(lease.LeaseId, $"the credential's Vault lease expired during the step: {reason}");
    }

    private IDisposable BeginCorrelationScope(GrantedLease? lease = null) => VaultCorrelation.BeginStepScope(
        run.SessionId.Value, run.StepNumber, run.Attempt,
        lease is null ? ("assignment", run.AssignmentId.Value) : ("lease", lease.LeaseId), ("worker", worker.Value));

    private bool IsLeasedAtVault(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId) is { LeaseId.Length: > 0 };

    private static int GetTtlSeconds(GrantedLease lease, VaultSecret? secret) =>
        secret is { LeaseSeconds: > 0 } ? Math.Min(secret.LeaseSeconds, MaxLeaseSeconds) : Math.Min(lease.TtlSeconds, MaxLeaseSeconds);

    // The server rejects a lease note whose detail exceeds 300 characters or contains control characters.
    private static string? SanitizeDetail(string? text) => text is null ? null
        : string.Concat(text.Take(300).Select(c => char.IsControl(c) || char.IsSurrogate(c) ? ' ' : c));

    // Every note carries the Vault IDs, so that the ledger gets them even if a later read fails and the step never starts.
    private LeaseNote CreateLeaseNote(GrantedLease lease, LeaseChange change) => new()
    {
        LeaseId = lease.LeaseId,
        News = change,
        VaultCluster = lease.Source == CredentialSource.Local ? null : vault?.Cluster,
        VaultLeaseId = IsLeasedAtVault(lease) ? _secrets[lease.LeaseId].LeaseId : null,
        VaultRequestId = _requestIds.GetValueOrDefault(lease.LeaseId),
    };

    private LeaseNote CreateFetchingNote(GrantedLease lease, VaultToken token) =>
        CreateLeaseNote(lease, LeaseChange.Fetching) with { TtlS = Math.Clamp(token.TtlSeconds, 0, 24 * 3600), VaultAccessor = token.Accessor };

    [LoggerMessage(3501, LogLevel.Warning, "{LeaseId} could not be renewed: {Problem}")]
    private static partial void LogRenewalFailed(ILogger logger, string leaseId, string problem);

    [LoggerMessage(3504, LogLevel.Error,
        "run {SessionId} step {StepNumber}: the Vault lease for {CredentialId} expired while the step was running: {Problem}")]
    private static partial void LogLeaseExpired(ILogger logger, long sessionId, int stepNumber, string credentialId, string problem);

    [LoggerMessage(3502, LogLevel.Error,
        "run {SessionId} step {StepNumber}: leases could not be revoked and remain valid until they expire: {Problem}")]
    private static partial void LogRevocationFailed(ILogger logger, long sessionId, int stepNumber, string problem);

    [LoggerMessage(3503, LogLevel.Warning, "run {SessionId} step {StepNumber}: could not report leases to the server: {Problem}")]
    private static partial void LogLeaseReportFailed(ILogger logger, long sessionId, int stepNumber, string problem);
}
