using System.Security.Cryptography;
using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Lets a person give an AI agent a token that acts for them. It expires soon after they stop renewing it.</summary>
public sealed class AgentTokenService(IAgentTokenStore store, IAccountDirectory accounts, IAuditLog auditLog, WallClock clock, TimeProvider time)
{
    /// <summary>The start of each secret. The rest has the format of a service account's token, so that secret scanners find it.</summary>
    public const string SecretPrefix = "agent.";

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>How long an expired token can still be renewed, as it must be after a laptop has slept.</summary>
    private static readonly TimeSpan RecordLifetime = TimeSpan.FromDays(7);

    private static readonly Refusal Unknown = Refusal.Create(ApiError.NotFound, "You have no AI agent's token with this ID.");

    /// <summary>Issues a token. It ends with <paramref name="signInId"/>, which is null unless the person has a built-in account.</summary>
    public async Task<EditResult<AgentTokenAnswer>> IssueAsync(ChangeAuthor author, string? signInId, string agent)
    {
        if (ServiceAccountRules.CheckAiAgentsAllowed(accounts.GetAiAgentStop(author.Actor.Tenant)) is { } stopped)
            return new(null, stopped);

        // The token would lose the owner, who could then approve the agent's runs.
        if (author.Actor.Owner is not null)
            return new(null, Refusal.Create(ApiError.PersonRequired, "Only a person's own login can issue a token for an AI agent."));

        // Store the token last, so that it never works without the audit entry.
        var token = CreateToken(author.Actor, signInId, "at-" + RandomNumberGenerator.GetHexString(16, lowercase: true), agent);
        await AuditAsync(author, "agent_token.issue", token);
        var secret = SecretPrefix + AccountTokenFormat.GenerateToken();
        await store.AddAsync(AccountTokenFormat.ComputeHash(secret), token, clock.Time.GetUtcNow() - RecordLifetime);
        return new(new AgentTokenAnswer(token.Id, token.Agent, token.ExpiresAt) { Secret = secret });
    }

    public async Task<EditResult<AgentTokenAnswer>> RenewAsync(Actor person, string? signInId, string id)
    {
        if (await store.RenewAsync(CreateToken(person, signInId, id, agent: "")) is not { } token)
            return new(null, Unknown);
        return new(new AgentTokenAnswer(token.Id, token.Agent, token.ExpiresAt));
    }

    public async Task<EditResult<AgentTokenAnswer>> RevokeAsync(ChangeAuthor author, string id)
    {
        if (await store.RemoveAsync(author.Actor, id) is not { } token)
            return new(null, Unknown);
        await AuditAsync(author, "agent_token.revoke", token);
        return new(new AgentTokenAnswer(token.Id, token.Agent, clock.Time.GetUtcNow()));
    }

    private AgentToken CreateToken(Actor person, string? signInId, string id, string agent)
    {
        var roles = person.Roles.RemoveAll(OnCallRole.IsOnCallRole);
        return new(id, person.Tenant, person.Subject, agent, roles, signInId, clock.Time.GetUtcNow() + Lifetime);
    }

    private Task AuditAsync(ChangeAuthor author, string action, AgentToken token) =>
        auditLog.WriteEntryAsync(author.CreateAuditEntry(time.GetUtcNow(), action, token.Id, token.Agent), CancellationToken.None);
}

/// <summary>A token with which an AI agent acts for a person.</summary>
/// <param name="Id">The ID for renewing and revoking it.</param>
/// <param name="Agent">The name that records give the agent.</param>
/// <param name="ExpiresAt">When it stops working, unless it is renewed.</param>
public sealed record AgentTokenAnswer(string Id, string Agent, DateTimeOffset ExpiresAt)
{
    /// <summary>The value to send as <c>Authorization: Bearer</c>. Only the response that issues the token has it.</summary>
    public string? Secret { get; init; }

    /// <summary>Returns only the ID, so that the secret cannot leak into logs.</summary>
    public override string ToString() => Id;
}
