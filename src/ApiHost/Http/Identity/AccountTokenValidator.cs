using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Authenticates service account tokens. The token is looked up on every request, because it can be revoked at any time.</summary>
internal sealed class AccountTokenValidator(
    IAccountDirectory directory, RequestRateLimiterCache budgets, IRestoreHold restore, IUserRoleReader roles, WallClock clock)
{
    /// <summary>Returns true if the token has the service account token prefix. The token is not validated.</summary>
    public static bool IsServiceAccountToken(string token) => token.StartsWith(AccountTokenFormat.Prefix, StringComparison.Ordinal);

    /// <summary>Returns the authenticated caller, or the reason why the token is rejected.</summary>
    public async ValueTask<(AuthenticatedCaller? Caller, TokenValidationError? Fault)> ValidateTokenAsync(
        string token, CancellationToken cancellationToken)
    {
        if (!AccountTokenFormat.IsWellFormed(token)) return (null, new("checksum", "is invalid (the token is truncated or mistyped)"));
        var hash = AccountTokenFormat.ComputeHash(token);
        if (await directory.FindByTokenHashAsync(hash, cancellationToken) is not { } holder)
            return (null, new("account", "is unknown (it was deleted or belongs to another Cavra instance)"));
        if (CheckTokenAndAccountStatus(holder) is { } fault)
            return (null, fault);
        if (await restore.CheckAsync(cancellationToken) is { } held)
            return (null, new("account", held.Detail) { Code = ApiError.RestoreUnconfirmed, Account = holder.Actor });
        if (await HasOwnerLostAuditorRoleAsync(holder.Account))
            return (null, new("account", $"{holder.Account.Owner} is no longer an auditor.") { Code = ApiError.Unauthorized, Account = holder.Actor });
        directory.RecordTokenUse(holder);
        var expires = holder.Account.ExpiresAt is { } accountExpiry && accountExpiry < holder.Token.ExpiresAt
            ? accountExpiry
            : holder.Token.ExpiresAt;
        return (new AuthenticatedCaller(
            holder.Actor, expires, budgets.GetOrCreateLimiter(holder.Account.Tenant.Value, holder.Actor.Subject))
        { AccountTokenHash = hash }, null);
    }

    /// <summary>Monitors whether the caller's token is still accepted. Use this for long-lived connections.</summary>
    public TokenRevocationMonitor MonitorToken(AuthenticatedCaller caller) =>
        new(directory, () => caller.AccountTokenHash is not { } hash
            ? !caller.Actor.IsProgram || GetAiAgentStopError(caller.Actor) is null
            : directory.FindCachedByTokenHash(hash) is { } holder && CheckTokenAndAccountStatus(holder) is null);

    /// <summary>
    /// Returns an error if the tenant's AI agents are stopped and cannot act on a person's behalf, or null if they are allowed.
    /// </summary>
    public TokenValidationError? GetAiAgentStopError(Actor actor) =>
        ServiceAccountRules.CheckAiAgentsAllowed(directory.GetAiAgentStop(actor.Tenant)) is { } refusal
            ? new("account", refusal.Detail) { Code = ApiError.FromWire(refusal.Code), Account = actor }
            : null;

    private async Task<bool> HasOwnerLostAuditorRoleAsync(ServiceAccount account) =>
        AuditAccountRules.IsAuditAccount(account) && !(await roles.GetRolesAsync(account.Tenant, account.Owner)).Contains(Roles.Auditor);

    private TokenValidationError? CheckTokenAndAccountStatus(TokenHolder holder)
    {
        var (account, token, now) = (holder.Account, holder.Token, clock.Time.GetUtcNow());
        if (token.RevokedAt is { } revokedAt)
            return CreateError(ApiError.Unauthorized, $"Token {token.Id} of service account {account.Name} was revoked at {revokedAt:u}.");
        if (token.ExpiresAt <= now)
            return CreateError(ApiError.Unauthorized, $"Token {token.Id} of service account {account.Name} expired at {token.ExpiresAt:u}.");
        return ServiceAccountRules.CheckAccountStatus(account, holder.AgentStop, now) is { } refusal
            ? CreateError(ApiError.FromWire(refusal.Code), refusal.Detail)
            : null;

        TokenValidationError CreateError(ApiError code, string detail) => new("account", detail) { Code = code, Account = holder.Actor };
    }
}

/// <summary>Signals when a token is no longer accepted, for example because it was revoked.</summary>
internal sealed class TokenRevocationMonitor : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _rejectedSource = new();
    private readonly Lock _lock = new();
    private readonly IDisposable _subscription;
    private bool _isDisposed;

    public TokenRevocationMonitor(IAccountDirectory directory, Func<bool> isAccepted)
    {
        _subscription = directory.SubscribeToChanges(CancelIfRejected);
        // Check once immediately, because the token may have been revoked between its validation and the subscription.
        CancelIfRejected();

        void CancelIfRejected()
        {
            if (!isAccepted()) Reject();
        }
    }

    /// <summary>A cancellation token that is canceled when the caller's token is no longer accepted.</summary>
    public CancellationToken Rejected => _rejectedSource.Token;

    /// <summary>Also repeats a check that has no change notification, until this monitor is disposed.</summary>
    public void Poll(Func<CancellationToken, Task<bool>> isAccepted, TimeProvider time) => _ = PollAsync(isAccepted, time, Rejected);

    /// <inheritdoc/>
    public void Dispose()
    {
        _subscription.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
            _rejectedSource.Dispose();
        }
    }

    private async Task PollAsync(Func<CancellationToken, Task<bool>> isAccepted, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            using var timer = new PeriodicTimer(PollInterval, time);
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                if (Volatile.Read(ref _isDisposed) || !await IsAcceptedOrUnknownAsync()) return;
            }
        }
        finally
        {
            Reject();
        }

        async Task<bool> IsAcceptedOrUnknownAsync()
        {
            try
            {
                return await isAccepted(cancellationToken);
            }
            catch (Exception e) when (TransientErrorDetector.IsTransient(e))
            {
                // A database outage must not look like a sign-out. The token's expiry still ends the connection.
                return true;
            }
        }
    }

    private void Reject()
    {
        lock (_lock)
        {
            if (!_isDisposed) _ = _rejectedSource.CancelAsync();
        }
    }
}
