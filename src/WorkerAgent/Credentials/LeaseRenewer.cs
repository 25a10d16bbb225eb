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
internal sealed partial class LeaseRenewer(
    WorkerId worker, CredentialRun run, GrantedLeases granted, IAgentServer server, VaultAuthenticator? vault, TimeProvider time, ILogger log)
    : IDisposable
{
    /// <summary>The maximum lease duration. A longer lease issued by Vault is revoked.</summary>
    internal const int LongestSeconds = 300;

    private const string MaxTtlReached = "the role's max_ttl is shorter than the step's duration";
    private const string Token = "the token";
    private readonly RenewalPlan _plan = new(time);
    private readonly CancellationTokenSource _over = new();
    private readonly Dictionary<string, VaultSecret> _secrets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string?> _requestIds = new(StringComparer.Ordinal);

    // Leases that Vault renewed for a shorter time than requested.
    private readonly HashSet<string> _capped = new(StringComparer.Ordinal);

    // Leases that expired during the step, with the reason for each. Concurrent because the step's result reads it while End may still be
    // running.
    private readonly ConcurrentDictionary<string, string> _expired = new(StringComparer.Ordinal);
    private VaultSession? _session;
    private bool _tokenEnded;

    // The lease whose Vault response never arrived. Vault may have created its database user anyway.
    private string? _unanswered;
    private Task _renewing = Task.CompletedTask;

    internal ImmutableArray<GrantedLease> Leases => granted.Items;

    /// <summary>Describes which credential expired during the step and why, or returns null if none did.</summary>
    internal string? DescribeExpiry() => granted.Items.FirstOrDefault(lease => _expired.ContainsKey(lease.LeaseId)) is { } first
        ? $"credential {first.CredentialId}: {_expired[first.LeaseId]}"
        : null;

    internal SecretBuffer Value(GrantedLease lease) => lease.Value ?? _secrets[lease.LeaseId].Value;

    /// <summary>Returns the user name that Vault's database engine created for the lease, if any.</summary>
    internal SecretBuffer? User(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId)?.User;

    /// <summary>
    /// Fetches the secrets that are stored in Vault. The token accessor is recorded in the ledger before the first value is read, so that
    /// the orchestrator can revoke the leases if the worker dies.
    /// </summary>
    /// <exception cref="VaultException">Vault denies the request, is unavailable, or issues a lease that is too long.</exception>
    /// <exception cref="AgentServerException">The orchestrator cannot be notified. Nothing is leased without a ledger entry.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal async Task Fetch(CancellationToken cancellationToken)
    {
        var wanted = granted.Items.Where(lease => lease.Source != CredentialSource.Local).ToList();
        if (wanted.Count == 0)
            return;
        if (vault is null)
            throw new VaultException(
                "the credential is in Vault, but Vault is not configured on this worker. Set CAVRA_VAULT__ADDRESS and a login method");
        using var correlation = Correlate();
        var login = time.GetTimestamp();
        _session = await vault.LogInAsync(cancellationToken);
        // Track the token's expiry too, because its leases expire with it.
        if (_session.Token.TtlS > 0)
            _plan.Set(Token, login, _session.Token.TtlS);
        await server.NoteLeases(run, [.. wanted.Select(lease => Fetching(lease, _session.Token))], cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>(wanted.Count);
        foreach (var lease in wanted) notes.Add(await FetchLeaseAsync(lease, cancellationToken));
        await server.NoteLeases(run, notes.ToImmutable(), cancellationToken);
    }

    private async Task<LeaseNote> FetchLeaseAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        using var correlation = Correlate(lease);
        var started = time.GetTimestamp();
        var secret = await ReadSecretAsync(lease, cancellationToken);
        (_secrets[lease.LeaseId], _requestIds[lease.LeaseId]) = (secret, secret.RequestId);
        if (secret.LeaseS > LongestSeconds)
            throw new VaultException(
                $"Vault issued {lease.CredentialId} for {secret.LeaseS} s, but the maximum is {LongestSeconds} s. Set the role's default_ttl to 5m "
                    + "or less, and its max_ttl to at least the duration of the longest step");
        var seconds = TtlOf(lease, secret);
        if (secret.LeaseId.Length > 0)
        {
            _plan.Set(lease.LeaseId, started, secret.LeaseS);
            // The database engine does not accept a TTL on read. A renewal sets a new TTL, even a shorter one.
            if (secret.LeaseS > lease.TtlS) seconds = await ShortenLeaseAsync(lease, cancellationToken);
        }

        return Note(lease, LeaseChange.Leased) with { TtlS = seconds, FetchMs = (int)time.GetElapsedTime(started).TotalMilliseconds };
    }

    private async Task<int> ShortenLeaseAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        try
        {
            return await Longer(lease, cancellationToken);
        }
        catch (VaultException error)
        {
            throw new VaultException($"{lease.CredentialId} cannot be shortened to the step's ttl of {lease.TtlS} s: {error.Message}", error.Status);
        }
    }

    private async Task<VaultSecret> ReadSecretAsync(GrantedLease lease, CancellationToken cancellationToken)
    {
        try
        {
            if (lease.Source == CredentialSource.VaultKv)
                return await _session!.Client.ReadKv(_session.Token, lease.VaultMount!, lease.VaultPath!, lease.VaultField!, cancellationToken);
            _unanswered = lease.LeaseId;
            var secret = await _session!.Client.ReadDatabase(_session.Token, lease.VaultMount!, lease.VaultPath!, cancellationToken);
            _unanswered = null;
            return secret;
        }
        catch (VaultException error)
        {
            _requestIds[lease.LeaseId] = error.RequestId;
            if (error.Status is not null) _unanswered = null;
            throw;
        }
    }

    /// <summary>Starts the background loop that renews all leases each time half of the shortest remaining lifetime has passed.</summary>
    internal void StartRenewing()
    {
        foreach (var lease in granted.Items.Where(lease => !IsLeasedAtVault(lease)))
            _plan.Set(lease.LeaseId, time.GetTimestamp(), lease.TtlS);
        _renewing = RenewLoop();
    }

    /// <summary>Called by <see cref="End"/> after renewal has stopped.</summary>
    public void Dispose() => _over.Dispose();

    private async Task RenewLoop()
    {
        using var correlation = Correlate();
        try
        {
            while (true)
            {
                await Task.Delay(_plan.Pause(), time, _over.Token);
                await Renew(_over.Token);
            }
        }
        catch (OperationCanceledException) when (_over.IsCancellationRequested)
        {
            // The step execution has finished.
        }
    }

    private async Task Renew(CancellationToken cancellationToken)
    {
        // Renew the token first, because all of its leases expire with it.
        await RenewToken(cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>();
        foreach (var lease in granted.Items.Where(lease => !_expired.ContainsKey(lease.LeaseId)))
        {
            using var correlation = Correlate(lease);
            try
            {
                notes.Add(Note(lease, LeaseChange.Renewed) with { TtlS = await Longer(lease, cancellationToken) });
            }
            catch (VaultException error)
            {
                // The step continues with its current credentials. The ledger keeps the last known expiry until the lease actually expires.
                LogNotRenewed(log, lease.LeaseId, error.Message);
                if (_plan.HasEnded(lease.LeaseId))
                    notes.Add(Note(lease, LeaseChange.Unproven) with { Detail = Bounded(MarkExpired(lease, error.Message)) });
            }
        }

        try
        {
            if (notes.Count > 0)
                await server.NoteLeases(run, notes.ToImmutable(), cancellationToken);
        }
        catch (AgentServerException error)
        {
            LogNotTold(log, run.SessionId.Value, run.StepNumber, error.Message);
        }
    }

    private async Task RenewToken(CancellationToken cancellationToken)
    {
        if (_tokenEnded || _session is not { Token.TtlS: > 0 } session)
            return;
        try
        {
            var asked = time.GetTimestamp();
            _plan.Set(Token, asked, await session.RenewTokenAsync(LongestSeconds, cancellationToken));
        }
        catch (VaultException error)
        {
            LogNotRenewed(log, Token, error.Message);
        }

        if (!_plan.HasEnded(Token))
            return;
        _tokenEnded = true;
        foreach (var lease in granted.Items.Where(IsLeasedAtVault))
            _plan.Set(lease.LeaseId, time.GetTimestamp(), 0);
    }

    private async Task<int> Longer(GrantedLease lease, CancellationToken cancellationToken)
    {
        var asked = time.GetTimestamp();
        if (!IsLeasedAtVault(lease))
        {
            _plan.Set(lease.LeaseId, asked, lease.TtlS);
            return lease.TtlS;
        }

        var id = _secrets[lease.LeaseId].LeaseId;
        var seconds = await _session!.RenewLeaseAsync(id, lease.TtlS, cancellationToken);
        if (seconds > LongestSeconds)
        {
            await _session.Client.Revoke(_session.Token, id, cancellationToken);
            _plan.Set(lease.LeaseId, asked, 0);
            throw new VaultException($"Vault renewed the lease for {seconds} s, but the maximum is {LongestSeconds} s, so the lease was revoked");
        }

        _plan.Set(lease.LeaseId, asked, seconds);
        if (seconds < lease.TtlS) _capped.Add(lease.LeaseId);
        return seconds > 0 ? seconds : throw new VaultException(MaxTtlReached);
    }

    private string MarkExpired(GrantedLease lease, string lastProblem)
    {
        // After `max_ttl`, Vault reports only "lease not found", so substitute the real reason.
        var why = _capped.Contains(lease.LeaseId) ? MaxTtlReached : lastProblem;
        LogLost(log, run.SessionId.Value, run.StepNumber, lease.CredentialId, why);
        return _expired.GetOrAdd(lease.LeaseId, $"the credential's Vault lease expired during the step: {why}");
    }

    private IDisposable Correlate(GrantedLease? lease = null) => VaultCorrelation.BeginStep(
        run.SessionId.Value, run.StepNumber, run.Attempt,
        lease is null ? ("assignment", run.AssignmentId.Value) : ("lease", lease.LeaseId), ("worker", worker.Value));

    private bool IsLeasedAtVault(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId) is { LeaseId.Length: > 0 };

    private static int TtlOf(GrantedLease lease, VaultSecret? secret) =>
        secret is { LeaseS: > 0 } ? Math.Min(secret.LeaseS, LongestSeconds) : Math.Min(lease.TtlS, LongestSeconds);

    // The server rejects a lease note whose detail exceeds 300 characters or contains control characters.
    private static string? Bounded(string? text) => text is null ? null
        : string.Concat(text.Take(300).Select(c => char.IsControl(c) || char.IsSurrogate(c) ? ' ' : c));

    // Every note carries the Vault IDs, so that the ledger gets them even if a later read fails and the step never starts.
    private LeaseNote Note(GrantedLease lease, LeaseChange news) => new()
    {
        LeaseId = lease.LeaseId,
        News = news,
        VaultCluster = lease.Source == CredentialSource.Local ? null : vault?.Cluster,
        VaultLeaseId = IsLeasedAtVault(lease) ? _secrets[lease.LeaseId].LeaseId : null,
        VaultRequestId = _requestIds.GetValueOrDefault(lease.LeaseId),
    };

    private LeaseNote Fetching(GrantedLease lease, VaultToken token) =>
        Note(lease, LeaseChange.Fetching) with { TtlS = Math.Clamp(token.TtlS, 0, 24 * 3600), VaultAccessor = token.Accessor };

    [LoggerMessage(3501, LogLevel.Warning, "{LeaseId} could not be renewed: {Problem}")]
    private static partial void LogNotRenewed(ILogger logger, string leaseId, string problem);

    [LoggerMessage(3504, LogLevel.Error,
        "run {SessionId} step {StepNumber}: the Vault lease for {CredentialId} expired while the step was running: {Problem}")]
    private static partial void LogLost(ILogger logger, long sessionId, int stepNumber, string credentialId, string problem);

    [LoggerMessage(3502, LogLevel.Error,
        "run {SessionId} step {StepNumber}: leases could not be revoked and remain valid until they expire: {Problem}")]
    private static partial void LogNotRevoked(ILogger logger, long sessionId, int stepNumber, string problem);

    [LoggerMessage(3503, LogLevel.Warning, "run {SessionId} step {StepNumber}: could not report leases to the server: {Problem}")]
    private static partial void LogNotTold(ILogger logger, long sessionId, int stepNumber, string problem);
}
