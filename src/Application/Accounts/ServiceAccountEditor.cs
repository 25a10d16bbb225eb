using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Creates, updates and removes service accounts and their tokens.</summary>
public sealed class ServiceAccountEditor(IAccountStore store, IAccountDirectory directory, WallClock clock)
    : RegistryEditor<ServiceAccount>(store, directory, clock.Time, Messages)
{
    // Expired and revoked tokens are retained, up to this total, so that an attempt to use one can be attributed to its account.
    private const int MaxStoredTokens = 10;

    private readonly IAccountStore _store = store;

    private static readonly RegistryMessages Messages = new(
        "an account", "The account", ServiceAccount.MaxAccountsPerTenant,
        (ApiError.AccountsFull, $"The limit of {ServiceAccount.MaxAccountsPerTenant} service accounts has been reached."),
        "Another request is changing the service accounts. Reload them");

    /// <summary>Adds an account or replaces its admin-defined settings. Its tokens and enabled state are preserved.</summary>
    /// <param name="account">The account, already validated by <see cref="ServiceAccountRules"/>.</param>
    /// <param name="isReadOnly">Null keeps the present setting, so that a client that does not know it cannot lift it.</param>
    public Task<EditResult<ServiceAccount>> PutAccountAsync(ServiceAccount account, ChangeAuthor author, bool? isReadOnly = null)
    {
        var defaultReads = ServiceAccountRules.GetDefaultReadsPerDay(account);
        return PutItemAsync(
            account.Name, author, "account.put",
            (before, _) => AuditAccountRules.CheckAdminChange(before) is { } refusal ? new(null, refusal) : new(Merge(before)),
            (_, after) => ServiceAccountFormatter.FormatPermissions(after));

        ServiceAccount Merge(ServiceAccount? before) => account with
        {
            Tokens = before?.Tokens ?? [],
            Enabled = before?.Enabled ?? true,
            DisabledReason = before?.DisabledReason,
            ReadOnly = isReadOnly ?? before?.ReadOnly ?? false,
            ReadsPerDay = account.ReadsPerDay ?? (before is null ? defaultReads : before.ReadsPerDay),
            CreatedAt = before?.CreatedAt ?? Time.GetUtcNow(),
            CreatedBy = before?.CreatedBy ?? author.Actor.Subject,
        };
    }

    /// <summary>Creates a token for the calling auditor's own account, and revokes their earlier one. The first call adds the account.</summary>
    public Task<EditResult<ServiceAccount>> IssueAuditTokenAsync(DateTimeOffset expiresAt, ChangeAuthor author)
    {
        if (author.Actor.Owner is not null)
            return Task.FromResult(EditResult<ServiceAccount>.FromRefusal(ApiError.PersonRequired, "Only an auditor's own login can get this token."));
        var created = AuditAccountRules.Create(author.Actor.Person, Time.GetUtcNow());
        return PutItemAsync(created.Name, author, "account.token.create", (before, _) =>
        {
            var account = before ?? created;
            if (CheckOwnAuditAccount(account, author) is { } taken) return new(null, taken);
            if (ServiceAccountRules.CheckAccountStatus(account, null, Time.GetUtcNow()) is { } disabled) return new(null, disabled);
            return AddNewToken(account, RevokeAll(account.Tokens, author), expiresAt, author);
        }, (_, after) => FormatTokenForAudit(after.Tokens[0]));
    }

    /// <summary>Revokes the calling auditor's token.</summary>
    public Task<EditResult<ServiceAccount>> RevokeAuditTokenAsync(ChangeAuthor author) => UpdateItemAsync(
        AuditAccountRules.GetName(author.Actor.Person), author, "account.token.revoke",
        a => CheckOwnAuditAccount(a, author) is { } taken ? new(null, taken) : new(a with { Tokens = RevokeAll(a.Tokens, author) }),
        a => a.Tokens[0].Id);

    /// <summary>Removes an account and its tokens.</summary>
    public Task<EditResult<ServiceAccount>> RemoveAccountAsync(string name, ChangeAuthor author) =>
        RemoveItemAsync(name, author, "account.remove", _ => null);

    /// <summary>Enables an account so that its tokens are accepted again.</summary>
    public Task<EditResult<ServiceAccount>> EnableAccountAsync(string name, ChangeAuthor author) =>
        UpdateItemAsync(name, author, "account.enable", a => new(a with { Enabled = true, DisabledReason = null }), _ => null);

    /// <summary>Disables an account. Its tokens are rejected until it is enabled again.</summary>
    public Task<EditResult<ServiceAccount>> DisableAccountAsync(string name, string reason, ChangeAuthor author) =>
        UpdateItemAsync(name, author, "account.disable", a => new(a with { Enabled = false, DisabledReason = reason }), _ => reason);

    /// <summary>Creates a token. Its secret is returned only in the result and is never stored.</summary>
    public Task<EditResult<ServiceAccount>> CreateTokenAsync(string name, DateTimeOffset expiresAt, ChangeAuthor author) =>
        UpdateItemAsync(
            name, author, "account.token.create",
            a => AuditAccountRules.CheckAdminChange(a) is { } refusal ? new(null, refusal) : AddNewToken(a, a.Tokens, expiresAt, author),
            a => FormatTokenForAudit(a.Tokens[0]));

    /// <summary>Creates a replacement for a token. The old token stays valid for at most <paramref name="overlap"/>.</summary>
    public Task<EditResult<ServiceAccount>> RotateTokenAsync(
        string name, string tokenId, DateTimeOffset expiresAt, TimeSpan overlap, ChangeAuthor author) =>
        UpdateItemAsync(name, author, "account.token.rotate", a =>
        {
            if (AuditAccountRules.CheckAdminChange(a) is { } refusal) return new(null, refusal);
            var now = Time.GetUtcNow();
            var oldToken = a.Tokens.FirstOrDefault(t => t.Id == tokenId);
            if (oldToken is null) return CreateTokenNotFound(a, tokenId);
            if (!oldToken.IsActive(now)) return EditResult<ServiceAccount>.FromRefusal(ApiError.TokenEnded,
                $"Token {tokenId} has expired or was revoked. Create a new token.");
            var until = now + overlap;
            var expiringToken = overlap <= TimeSpan.Zero
                ? MarkRevoked(oldToken, now, author)
                : oldToken with { ExpiresAt = until < oldToken.ExpiresAt ? until : oldToken.ExpiresAt };
            return AddNewToken(a, a.Tokens.Replace(oldToken, expiringToken), expiresAt, author);
        }, a => $"{tokenId} replaced by {FormatTokenForAudit(a.Tokens[0])}");

    public Task<EditResult<ServiceAccount>> RevokeTokenAsync(string name, string tokenId, ChangeAuthor author) =>
        UpdateItemAsync(name, author, "account.token.revoke", a =>
    {
        var oldToken = a.Tokens.FirstOrDefault(t => t.Id == tokenId);
        if (oldToken is null) return CreateTokenNotFound(a, tokenId);
        return new(oldToken.RevokedAt is null ? a with { Tokens = a.Tokens.Replace(oldToken, MarkRevoked(oldToken, Time.GetUtcNow(), author)) } : a);
    }, _ => tokenId);

    /// <summary>Blocks all AI agents of the tenant, or unblocks them if <paramref name="reason"/> is null.</summary>
    public async Task<AgentStop?> SetAiAgentStopAsync(string? reason, ChangeAuthor author)
    {
        var (actor, now) = (author.Actor, Time.GetUtcNow());
        var aiAgentStop = reason is null ? null : new AgentStop(reason, actor.Subject, now);
        var action = reason is null ? "account.agents.resume" : "account.agents.stop";
        await _store.SetAiAgentStopAsync(
            aiAgentStop, new(now, actor.Subject, actor.Tenant, action, "agents", "ok", actor.Ip, author.TraceId, reason));
        await RefreshDirectoryAsync();
        return aiAgentStop;
    }

    /// <inheritdoc/>
    protected override string GetAuditName(ServiceAccount item) => ServiceAccount.SubjectPrefix + item.Name;

    private static EditResult<ServiceAccount> CreateTokenNotFound(ServiceAccount account, string tokenId) =>
        EditResult<ServiceAccount>.FromRefusal(ApiError.NotFound,
            $"Service account {account.Name} has no token {tokenId}. View the account to list its tokens.");

    private static Refusal? CheckOwnAuditAccount(ServiceAccount account, ChangeAuthor author) =>
        AuditAccountRules.IsAuditAccount(account) && account.Owner == author.Actor.Person
            ? null
            : Refusal.Create(ApiError.Forbidden, $"Another service account has the name {account.Name}. Ask an admin to remove it.");

    private ImmutableArray<AccountToken> RevokeAll(ImmutableArray<AccountToken> tokens, ChangeAuthor author)
    {
        var now = Time.GetUtcNow();
        return [.. tokens.Select(token => token.IsActive(now) ? MarkRevoked(token, now, author) : token)];
    }

    private EditResult<ServiceAccount> AddNewToken(
        ServiceAccount account, ImmutableArray<AccountToken> tokens, DateTimeOffset expiresAt, ChangeAuthor author)
    {
        var now = Time.GetUtcNow();
        if (tokens.Count(t => t.IsActive(now)) >= ServiceAccountRules.MaxLiveTokens)
        {
            return EditResult<ServiceAccount>.FromRefusal(
                ApiError.TooManyTokens,
                    $"Service account {account.Name} has reached the limit of {ServiceAccountRules.MaxLiveTokens} active tokens. Revoke one first.");
        }

        var secret = AccountTokenFormat.GenerateToken();
        var hash = AccountTokenFormat.ComputeHash(secret);
        var newToken = new AccountToken
        {
            Id = $"tok-{hash[..10]}",
            CreatedAt = now,
            CreatedBy = author.Actor.Person,
            ExpiresAt = expiresAt,
            Hash = hash,
        };
        var retained = tokens
            .OrderByDescending(t => t.IsActive(now))
            .ThenByDescending(t => t.CreatedAt)
            .Take(MaxStoredTokens - 1)
            .OrderByDescending(t => t.CreatedAt);
        return new(account with { Tokens = [newToken, .. retained] }) { Secret = secret };
    }

    private static AccountToken MarkRevoked(AccountToken token, DateTimeOffset now, ChangeAuthor author) =>
        token with { RevokedAt = now, RevokedBy = author.Actor.Subject };

    private static string FormatTokenForAudit(AccountToken token) => $"{token.Id} until {token.ExpiresAt:u}";
}
