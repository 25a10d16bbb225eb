using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Authenticates service account tokens. The token is looked up on every request, because it can be revoked at any time.</summary>
internal sealed class AccountTokens(IAccountDirectory directory, RequestBudgets budgets, WallClock clock)
{
    /// <summary>Returns true if the token has the service account token prefix. The token is not validated.</summary>
    public static bool Is(string token) => token.StartsWith(AccountSecret.Prefix, StringComparison.Ordinal);

    /// <summary>Returns the authenticated caller, or the reason why the token is rejected.</summary>
    public async ValueTask<(Caller? Caller, TokenFault? Fault)> Judge(string token, CancellationToken cancellationToken)
    {
        if (!AccountSecret.IsWhole(token)) return (null, new("checksum", "is invalid (the token is truncated or mistyped)"));
        var hash = AccountSecret.HashOf(token);
        if (await directory.Find(hash, cancellationToken) is not { } holder)
            return (null, new("account", "is unknown (it was deleted or belongs to another Cavra instance)"));
        if (Fault(holder) is { } fault)
            return (null, fault);
        directory.Used(holder);
        var expires = holder.Account.ExpiresAt is { } end && end < holder.Token.ExpiresAt ? end : holder.Token.ExpiresAt;
        return (new Caller(holder.Actor, expires, budgets.Of(holder.Account.Tenant.Value, holder.Actor.Subject)) { AccountToken = hash }, null);
    }

    /// <summary>Monitors whether the caller's token is still accepted. Use this for long-lived connections.</summary>
    public TokenWatch Watch(Caller caller) =>
        new(directory, () => caller.AccountToken is not { } hash
            ? !caller.Actor.IsProgram || StopOf(caller.Actor) is null
            : directory.Known(hash) is { } holder && Fault(holder) is null);

    /// <summary>
    /// Returns an error if the tenant's AI agents are stopped and cannot act on a person's behalf, or null if they are allowed.
    /// </summary>
    public TokenFault? StopOf(Actor actor) => AccountRules.Stopped(directory.AgentStop(actor.Tenant)) is { } refusal
        ? new("account", refusal.Detail) { Code = ApiError.FromWire(refusal.Code), Account = actor }
        : null;

    private TokenFault? Fault(TokenHolder holder)
    {
        var (account, token, now) = (holder.Account, holder.Token, clock.Time.GetUtcNow());
        if (token.RevokedAt is { } revoked)
            return Of(ApiError.Unauthorized, $"Token {token.Id} of service account {account.Name} was revoked at {revoked:u}.");
        if (token.ExpiresAt <= now)
            return Of(ApiError.Unauthorized, $"Token {token.Id} of service account {account.Name} expired at {token.ExpiresAt:u}.");
        return AccountRules.Standing(account, holder.AgentStop, now) is { } refusal ? Of(ApiError.FromWire(refusal.Code), refusal.Detail) : null;

        TokenFault Of(ApiError code, string detail) => new("account", detail) { Code = code, Account = holder.Actor };
    }
}

/// <summary>Signals when a token is no longer accepted, for example because it was revoked.</summary>
internal sealed class TokenWatch : IDisposable
{
    private readonly CancellationTokenSource _refused = new();
    private readonly Lock _gate = new();
    private readonly IDisposable _watch;
    private bool _isOver;

    public TokenWatch(IAccountDirectory directory, Func<bool> isAccepted)
    {
        _watch = directory.Watch(Look);
        // Check once immediately, because the token may have been revoked between its validation and the subscription.
        Look();

        void Look()
        {
            if (isAccepted()) return;
            lock (_gate)
            {
                if (!_isOver) _ = _refused.CancelAsync();
            }
        }
    }

    /// <summary>A cancellation token that is canceled when the caller's token is no longer accepted.</summary>
    public CancellationToken Refused => _refused.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        _watch.Dispose();
        lock (_gate)
        {
            _isOver = true;
            _refused.Dispose();
        }
    }
}
