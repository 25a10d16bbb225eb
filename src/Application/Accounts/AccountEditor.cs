using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Creates, updates and removes service accounts and their tokens.</summary>
public sealed class AccountEditor(IAccountStore store, IAccountDirectory directory, WallClock clock)
    : RegistryEditor<ServiceAccount>(store, directory, clock.Time, Words)
{
    // Expired and revoked tokens are retained, up to this total, so that an attempt to use one can be attributed to its account.
    private const int KeptTokens = 10;

    private readonly IAccountStore _store = store;

    private static readonly RegistryWords Words = new(
        "an account", "The account", ServiceAccount.MaxAccounts,
        (ApiError.AccountsFull, $"The limit of {ServiceAccount.MaxAccounts} service accounts has been reached."),
        "Another request is changing the service accounts. Reload them");

    /// <summary>Adds an account or replaces its admin-defined settings. Its tokens and enabled state are preserved.</summary>
    /// <param name="account">The account, already validated by <see cref="AccountRules"/>.</param>
    public Task<Edit<ServiceAccount>> Put(ServiceAccount account, Author by) => Put(account.Name, by, "account.put", (before, _) => new(account with
    {
        Tokens = before?.Tokens ?? [],
        Enabled = before?.Enabled ?? true,
        DisabledReason = before?.DisabledReason,
        CreatedAt = before?.CreatedAt ?? Time.GetUtcNow(),
        CreatedBy = before?.CreatedBy ?? by.Actor.Subject,
    }), (_, after) => AccountText.Of(after));

    /// <summary>Removes an account and its tokens.</summary>
    public Task<Edit<ServiceAccount>> Remove(string name, Author by) => Remove(name, by, "account.remove", _ => null);

    /// <summary>Enables an account so that its tokens are accepted again.</summary>
    public Task<Edit<ServiceAccount>> Enable(string name, Author by) =>
        Change(name, by, "account.enable", a => new(a with { Enabled = true, DisabledReason = null }), _ => null);

    /// <summary>Disables an account. Its tokens are rejected until it is enabled again.</summary>
    public Task<Edit<ServiceAccount>> Disable(string name, string reason, Author by) =>
        Change(name, by, "account.disable", a => new(a with { Enabled = false, DisabledReason = reason }), _ => reason);

    /// <summary>Creates a token. Its secret is returned only in the result and is never stored.</summary>
    public Task<Edit<ServiceAccount>> CreateToken(string name, DateTimeOffset expiresAt, Author by) =>
        Change(name, by, "account.token.create", a => WithToken(a, a.Tokens, expiresAt, by), a => Told(a.Tokens[0]));

    /// <summary>Creates a replacement for a token. The old token stays valid for at most <paramref name="overlap"/>.</summary>
    public Task<Edit<ServiceAccount>> RotateToken(string name, string token, DateTimeOffset expiresAt, TimeSpan overlap, Author by) =>
        Change(name, by, "account.token.rotate", a =>
        {
            var now = Time.GetUtcNow();
            if (a.Tokens.FirstOrDefault(t => t.Id == token) is not { } old) return NoToken(a, token);
            if (!old.IsLive(now)) return Edit<ServiceAccount>.Refused(ApiError.TokenEnded,
                $"Token {token} has expired or was revoked. Create a new token.");
            var until = now + overlap;
            var ending = overlap <= TimeSpan.Zero ? Revoked(old, now, by) : old with { ExpiresAt = until < old.ExpiresAt ? until : old.ExpiresAt };
            return WithToken(a, a.Tokens.Replace(old, ending), expiresAt, by);
        }, a => $"{token} replaced by {Told(a.Tokens[0])}");

    public Task<Edit<ServiceAccount>> RevokeToken(string name, string token, Author by) => Change(name, by, "account.token.revoke", a =>
    {
        if (a.Tokens.FirstOrDefault(t => t.Id == token) is not { } old) return NoToken(a, token);
        return new(old.RevokedAt is null ? a with { Tokens = a.Tokens.Replace(old, Revoked(old, Time.GetUtcNow(), by)) } : a);
    }, _ => token);

    /// <summary>Blocks all AI agents of the tenant, or unblocks them if <paramref name="reason"/> is null.</summary>
    public async Task<AgentStop?> StopAgents(string? reason, Author by)
    {
        var (actor, now) = (by.Actor, Time.GetUtcNow());
        var stop = reason is null ? null : new AgentStop(reason, actor.Subject, now);
        var action = reason is null ? "account.agents.resume" : "account.agents.stop";
        await _store.StopAgents(stop, new(now, actor.Subject, actor.Tenant, action, "agents", "ok", actor.Ip, by.TraceId, reason));
        await Refresh();
        return stop;
    }

    /// <inheritdoc/>
    protected override string AuditedName(ServiceAccount item) => ServiceAccount.SubjectPrefix + item.Name;

    private static Edit<ServiceAccount> NoToken(ServiceAccount account, string token) =>
        Edit<ServiceAccount>.Refused(ApiError.NotFound,
            $"Service account {account.Name} has no token {token}. View the account to list its tokens.");

    private Edit<ServiceAccount> WithToken(ServiceAccount account, ImmutableArray<AccountToken> tokens, DateTimeOffset expiresAt, Author by)
    {
        var now = Time.GetUtcNow();
        if (tokens.Count(t => t.IsLive(now)) >= AccountRules.MaxLiveTokens)
        {
            return Edit<ServiceAccount>.Refused(
                ApiError.TooManyTokens,
                    $"Service account {account.Name} has reached the limit of {AccountRules.MaxLiveTokens} active tokens. Revoke one first.");
        }

        var secret = AccountSecret.Create();
        var hash = AccountSecret.HashOf(secret);
        var made = new AccountToken
        {
            Id = $"tok-{hash[..10]}",
            CreatedAt = now,
            CreatedBy = by.Actor.Person,
            ExpiresAt = expiresAt,
            Hash = hash,
        };
        var kept = tokens
            .OrderByDescending(t => t.IsLive(now))
            .ThenByDescending(t => t.CreatedAt)
            .Take(KeptTokens - 1)
            .OrderByDescending(t => t.CreatedAt);
        return new(account with { Tokens = [made, .. kept] }) { Secret = secret };
    }

    private static AccountToken Revoked(AccountToken token, DateTimeOffset now, Author by) =>
        token with { RevokedAt = now, RevokedBy = by.Actor.Subject };

    private static string Told(AccountToken token) => $"{token.Id} until {token.ExpiresAt:u}";
}
