using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.WorkerAgent.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>
/// The leases of one run, from the grant to their proven end: fetches from Vault, renews while the step runs, revokes and wipes when it is over.
/// Every change is told to the orchestrator's ledger, ids and times only.
/// </summary>
internal sealed partial class LeaseRenewer(CredentialRun run, GrantedLeases granted, IAgentServer server, VaultAuthenticator? vault,
    TimeProvider time, ILogger log) : IDisposable
{
    /// <summary>Longest lease; one that Vault makes longer is given back.</summary>
    internal const int LongestSeconds = 300;

    private const int TellTries = 10;
    private const string Asked = "Vault ended the token and ends its leases in its own time; with update on sys/leases/revoke the worker could " +
        "have waited for the end";
    private const string Token = "the token";
    private readonly RenewalPlan _plan = new(time);
    private readonly CancellationTokenSource _over = new();
    private readonly Dictionary<string, VaultSecret> _secrets = new(StringComparer.Ordinal);
    private readonly HashSet<string> _lost = new(StringComparer.Ordinal);
    private VaultSession? _session;
    private bool _tokenEnded;

    // A user that Vault may have made although its answer never came.
    private string? _unanswered;
    private Task _renewing = Task.CompletedTask;

    internal ImmutableArray<GrantedLease> Leases => granted.Items;

    /// <summary>The value of a lease.</summary>
    internal SecretBuffer Value(GrantedLease lease) => lease.Value ?? _secrets[lease.LeaseId].Value;

    /// <summary>The user that the database engine made with it.</summary>
    internal SecretBuffer? User(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId)?.User;

    /// <summary>
    /// Fetches what Vault has. The accessor is in the ledger before the first value is read, so that the orchestrator can revoke for a worker that
    /// dies.
    /// </summary>
    /// <exception cref="VaultException">Vault says no, is away, or gives a lease that is too long.</exception>
    /// <exception cref="AgentServerException">The orchestrator cannot be told: nothing is leased that the ledger does not know.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    internal async Task Fetch(CancellationToken cancellationToken)
    {
        var wanted = granted.Items.Where(lease => lease.Source != CredentialSource.Local).ToList();
        if (wanted.Count == 0)
            return;
        if (vault is null)
            throw new VaultException("the credential is in Vault and this worker knows none: set CAVRA_VAULT__ADDRESS and how to log in");
        var login = time.GetTimestamp();
        _session = await vault.LogInAsync(cancellationToken);
        // Its leases end with it.
        if (_session.Token.TtlS > 0)
            _plan.Set(Token, login, _session.Token.TtlS);
        await server.NoteLeases(run, [.. wanted.Select(lease => Fetching(lease, _session.Token))], cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>(wanted.Count);
        foreach (var lease in wanted)
        {
            var started = time.GetTimestamp();
            var secret = await Read(_session.Client, _session.Token, lease, cancellationToken);
            _secrets[lease.LeaseId] = secret;
            if (secret.LeaseS > LongestSeconds)
                throw new VaultException(
                    $"Vault gave {lease.CredentialId} for {secret.LeaseS} s, at most {LongestSeconds} s are allowed: set default_ttl and max_ttl " +
                    "of its role to 5m; the lease was given back");
            if (secret.LeaseId.Length > 0)
                _plan.Set(lease.LeaseId, started, secret.LeaseS);
            notes.Add(Note(lease, LeaseChange.Leased) with
            {
                TtlS = TtlOf(lease, secret),
                VaultLeaseId = secret.LeaseId.Length > 0 ? secret.LeaseId : null,
                VaultRequestId = secret.RequestId,
                FetchMs = (int)time.GetElapsedTime(started).TotalMilliseconds,
            });
        }

        await server.NoteLeases(run, notes.ToImmutable(), cancellationToken);
    }

    private async Task<VaultSecret> Read(VaultClient from, VaultToken token, GrantedLease lease, CancellationToken cancellationToken)
    {
        if (lease.Source == CredentialSource.VaultKv)
            return await from.ReadKv(token, lease.VaultMount!, lease.VaultPath!, lease.VaultField!, cancellationToken);
        try
        {
            _unanswered = lease.LeaseId;
            var secret = await from.ReadDatabase(token, lease.VaultMount!, lease.VaultPath!, cancellationToken);
            _unanswered = null;
            return secret;
        }
        catch (VaultException error) when (error.Status is not null)
        {
            _unanswered = null;
            throw;
        }
    }

    /// <summary>Renews from now on, each time when half of what is left of the shortest lease has gone by.</summary>
    internal void StartRenewing()
    {
        foreach (var lease in granted.Items.Where(lease => !IsLeasedAtVault(lease)))
            _plan.Set(lease.LeaseId, time.GetTimestamp(), lease.TtlS);
        _renewing = RenewLoop();
    }

    /// <summary>
    /// Wipes the values, revokes what Vault gave, tells the ledger. The values go first: what follows may take a while and must not keep them.
    /// </summary>
    /// <param name="treeGone">Whether the step's processes are proven gone. If not, a value of the orchestrator's store may live on in one of
    /// them.</param>
    /// <param name="failure">Why the step did not get its credentials; null after a run.</param>
    internal async Task End(bool treeGone, string? failure)
    {
        await _over.CancelAsync();
        await _renewing;
        granted.Dispose();
        foreach (var secret in _secrets.Values)
            secret.Wipe();
        var (proven, problem) = await GiveBack();
        var notes = granted.Items.Select(lease =>
        {
            var kept = lease.Source == CredentialSource.Local ? (treeGone ? null : "a process of the step could not be killed and may still hold it")
                : problem;
            var had = lease.Source == CredentialSource.Local || _secrets.ContainsKey(lease.LeaseId);
            return kept is not null ? Note(lease, LeaseChange.Unproven) with { Detail = kept }
                : !had && lease.LeaseId != _unanswered ? Note(lease, LeaseChange.Failed) with { Detail = Bounded(failure) }
                : proven.Contains(lease.LeaseId) || (had && !IsLeasedAtVault(lease)) ? Note(lease, LeaseChange.Revoked)
                : Note(lease, LeaseChange.RevocationAsked) with { Detail = _lost.Contains(lease.LeaseId) ? null : Asked };
        });
        Dispose();
        await Tell([.. notes]);
    }

    /// <summary>For a hold that has ended: <see cref="End"/> calls it.</summary>
    public void Dispose() => _over.Dispose();

    private async Task RenewLoop()
    {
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
            // The run is over.
        }
    }

    private async Task Renew(CancellationToken cancellationToken)
    {
        // First: with it all its leases would end.
        await RenewToken(cancellationToken);
        var notes = ImmutableArray.CreateBuilder<LeaseNote>();
        foreach (var lease in granted.Items.Where(lease => !_lost.Contains(lease.LeaseId)))
        {
            try
            {
                notes.Add(Note(lease, LeaseChange.Renewed) with { TtlS = await Longer(lease, cancellationToken) });
            }
            catch (VaultException error)
            {
                // The step goes on with what it has, and the ledger keeps the end that it knows, until that has come.
                LogNotRenewed(log, lease.LeaseId, error.Message);
                if (_plan.HasEnded(lease.LeaseId))
                    notes.Add(Lost(lease, error.Message));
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
            throw new VaultException($"renewed for {seconds} s, at most {LongestSeconds} s are allowed: the lease was revoked");
        }

        _plan.Set(lease.LeaseId, asked, seconds);
        return seconds > 0 ? seconds : throw new VaultException("Vault gives it no more time: max_ttl of its role is shorter than the step");
    }

    private LeaseNote Lost(GrantedLease lease, string why)
    {
        _lost.Add(lease.LeaseId);
        LogLost(log, run.SessionId.Value, run.StepNumber, lease.CredentialId, why);
        return Note(lease, LeaseChange.Unproven) with { Detail = Bounded($"it ended at Vault while the step went on: {why}") };
    }

    private bool IsLeasedAtVault(GrantedLease lease) => _secrets.GetValueOrDefault(lease.LeaseId) is { LeaseId.Length: > 0 };

    /// <returns>The leases that are proven to have ended, and why Vault could not be asked to take everything back; null when it could.</returns>
    private async Task<(HashSet<string> Proven, string? Problem)> GiveBack()
    {
        var proven = new HashSet<string>(StringComparer.Ordinal);
        if (_session is not { } session)
            return (proven, null);
        var problem = await RevokeEach(session, proven);
        try
        {
            // Whatever came before: Vault then also ends what is not known here because an answer was lost.
            await session.RevokeTokenAsync(CancellationToken.None);
        }
        catch (VaultException error)
        {
            problem ??= error;
        }

        if (problem is null)
            return (proven, null);
        LogNotRevoked(log, run.SessionId.Value, run.StepNumber, problem.Message);
        return (proven, Bounded(problem.Message));
    }

    /// <summary>
    /// Ends the leases one by one, which returns only when they have ended. Vault's default policy lets a token end itself but no lease: then Vault
    /// queues their end with the token's, and does not say when it has come.
    /// </summary>
    private async Task<VaultException?> RevokeEach(VaultSession session, HashSet<string> proven)
    {
        try
        {
            foreach (var (id, secret) in _secrets.Where(secret => secret.Value.LeaseId.Length > 0))
            {
                await session.Client.Revoke(session.Token, secret.LeaseId, CancellationToken.None);
                proven.Add(id);
            }

            return null;
        }
        catch (VaultException error)
        {
            return error.Status == 403 ? null : error;
        }
    }

    private async Task Tell(ImmutableArray<LeaseNote> notes)
    {
        var backoff = new Backoff(Random.Shared);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await server.NoteLeases(run, notes, CancellationToken.None);
                return;
            }
            catch (Exception error) when (error is AgentServerException or ObjectDisposedException)
            {
                if (attempt == TellTries || error is ObjectDisposedException or AgentServerException { IsFinal: true })
                {
                    LogNotTold(log, run.SessionId.Value, run.StepNumber, error.Message);
                    return;
                }
            }

            await Task.Delay(backoff.Next(), time, CancellationToken.None);
        }
    }

    private static int TtlOf(GrantedLease lease, VaultSecret? secret) =>
        secret is { LeaseS: > 0 } ? Math.Min(secret.LeaseS, LongestSeconds) : Math.Min(lease.TtlS, LongestSeconds);

    private static string? Bounded(string? text) => text is { Length: > 250 } ? text[..250] : text;

    private LeaseNote Note(GrantedLease lease, LeaseChange news) =>
        new() { LeaseId = lease.LeaseId, News = news, VaultCluster = lease.Source == CredentialSource.Local ? null : vault?.Cluster };

    private LeaseNote Fetching(GrantedLease lease, VaultToken token) =>
        Note(lease, LeaseChange.Fetching) with
        {
            TtlS = Math.Clamp(token.TtlS, 0, 24 * 3600),
            VaultAccessor = token.Accessor,
            VaultRequestId = token.RequestId,
        };

    [LoggerMessage(3501, LogLevel.Warning, "{LeaseId} could not be renewed: {Problem}")]
    private static partial void LogNotRenewed(ILogger logger, string leaseId, string problem);

    [LoggerMessage(3504, LogLevel.Error,
        "session {SessionId} step {StepNumber}: the lease of {CredentialId} ended at Vault while the step went on: {Problem}")]
    private static partial void LogLost(ILogger logger, long sessionId, int stepNumber, string credentialId, string problem);

    [LoggerMessage(3502, LogLevel.Error, "session {SessionId} step {StepNumber}: leases could not be revoked and are left to their time: {Problem}")]
    private static partial void LogNotRevoked(ILogger logger, long sessionId, int stepNumber, string problem);

    [LoggerMessage(3503, LogLevel.Warning, "session {SessionId} step {StepNumber}: the orchestrator could not be told of leases: {Problem}")]
    private static partial void LogNotTold(ILogger logger, long sessionId, int stepNumber, string problem);
}
