using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Authenticates the tokens that people issue to their AI agents. Nothing is cached, so that a revocation applies at once.</summary>
internal sealed class AgentTokenValidator(
    IAgentTokenStore store, AccountTokenValidator accounts, RequestRateLimiterCache budgets, WallClock clock,
    BuiltInTokenVerifier? builtInTokens = null)
{
    private const string Prefix = AgentTokenService.SecretPrefix;
    private static readonly TokenValidationError Ended = new("form", "is an AI agent's token that is unknown or has ended");

    public static bool IsAgentToken(string token) => token.StartsWith(Prefix, StringComparison.Ordinal);

    public async Task<(AuthenticatedCaller? Caller, TokenValidationError? Fault)> ValidateAsync(string token, CancellationToken cancellationToken)
    {
        if (!AccountTokenFormat.IsWellFormed(token[Prefix.Length..]))
            return (null, new("checksum", "is invalid (the token is truncated or mistyped)"));
        if (await FindCallerAsync(AccountTokenFormat.ComputeHash(token), cancellationToken) is not { } caller)
            return (null, Ended);
        return accounts.GetAiAgentStopError(caller.Actor) is { } stopped ? (null, stopped) : (caller, null);
    }

    public async Task<AuthenticatedCaller?> FindCallerAsync(string tokenHash, CancellationToken cancellationToken)
    {
        var token = await store.FindByHashAsync(tokenHash, cancellationToken);
        if (token is null || token.ExpiresAt <= clock.Time.GetUtcNow() || await FindRolesAsync(token, cancellationToken) is not { } roles)
            return null;

        var actor = new Actor
        {
            Subject = token.Subject,
            Tenant = token.Tenant,
            Roles = [.. roles.Where(role => role != Roles.Admin)],
            Source = SessionSource.Agent,
            Agent = token.Agent,
        };
        return new(actor, token.ExpiresAt, budgets.GetOrCreateLimiter(actor.Tenant.Value, actor.Subject)) { AgentTokenHash = tokenHash };
    }

    /// <summary>Returns null if the person's sign-in has ended.</summary>
    private async Task<IEnumerable<string>?> FindRolesAsync(AgentToken token, CancellationToken cancellationToken)
    {
        if (token.SignInId is null)
            return token.Roles;
        var person = builtInTokens is null ? null : await builtInTokens.FindSignedInAsync(token.SignInId, cancellationToken);
        return person is null ? null : token.Roles.Intersect(person.Roles, StringComparer.Ordinal);
    }
}
