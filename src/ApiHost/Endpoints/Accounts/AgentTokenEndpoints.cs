using System.Security.Cryptography;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.OnCall;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Lets a person give an AI agent a token that acts for them. It expires soon after they stop renewing it.</summary>
internal sealed class AgentTokenEndpoints(
    IAgentTokenStore store, AccountTokenValidator accounts, IAuditLog auditLog, WallClock clock, TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>How long an expired token can still be renewed, as it must be after a laptop has slept.</summary>
    private static readonly TimeSpan RecordLifetime = TimeSpan.FromDays(7);

    private static readonly Refusal Unknown = Refusal.Create(ApiError.NotFound, "You have no AI agent's token with this ID.");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/agent-tokens").RequireAuthorization(AccessPolicies.HumanOperator);
        group.MapPost("", IssueAsync)
            .WithSummary("Issue a token with which an AI agent acts for you, without the admin role, for five minutes")
            .WithRequestExample("""{"agent":"claude"}""")
            .WithStatus(201)
            .ProducesErrors(ApiError.AgentsStopped);
        group.MapPost("/{id}/renew", RenewAsync).WithSummary("Make your AI agent's token last for five minutes from now");
        group.MapDelete("/{id}", RevokeAsync).WithSummary("Revoke your AI agent's token");
    }

    private async Task<ApiResult<AgentTokenAnswer>> IssueAsync(AgentTokenRequest request, ApiCaller caller, HttpContext context)
    {
        if (accounts.GetAiAgentStopError(caller.Actor) is { } stopped)
            return Refusal.Create(stopped.Code, stopped.Problem);

        // The token would lose the owner, who could then approve the agent's runs.
        if (caller.Actor.Owner is not null)
            return Refusal.Create(ApiError.PersonRequired, "Only a person's own login can issue a token for an AI agent.");

        // Store the token last, so that it never works without the audit entry.
        var token = Describe(context, "at-" + RandomNumberGenerator.GetHexString(16, lowercase: true), request.Agent);
        await AuditAsync(caller, "agent_token.issue", token);
        var secret = AgentTokenValidator.GenerateToken();
        await store.AddAsync(AccountTokenFormat.ComputeHash(secret), token, clock.Time.GetUtcNow() - RecordLifetime);
        context.Response.Headers.CacheControl = "no-store";
        return new AgentTokenAnswer(token.Id, token.Agent, token.ExpiresAt) { Secret = secret };
    }

    private async Task<ApiResult<AgentTokenAnswer>> RenewAsync(string id, HttpContext context)
    {
        if (await store.RenewAsync(Describe(context, id, agent: "")) is not { } token)
            return Unknown;
        return new AgentTokenAnswer(token.Id, token.Agent, token.ExpiresAt);
    }

    private async Task<ApiResult<AgentTokenAnswer>> RevokeAsync(string id, ApiCaller caller)
    {
        if (await store.RemoveAsync(caller.Actor, id) is not { } token)
            return Unknown;
        await AuditAsync(caller, "agent_token.revoke", token);
        return new AgentTokenAnswer(token.Id, token.Agent, clock.Time.GetUtcNow());
    }

    private AgentToken Describe(HttpContext context, string id, string agent)
    {
        var caller = AuthenticatedCaller.FromContext(context);
        var roles = caller.Actor.Roles.RemoveAll(OnCallRole.IsOnCallRole);
        return new(id, caller.Actor.Tenant, caller.Actor.Subject, agent, roles, caller.SignInId, clock.Time.GetUtcNow() + Lifetime);
    }

    private Task AuditAsync(ApiCaller caller, string action, AgentToken token) =>
        auditLog.WriteEntryAsync(caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), action, token.Id, token.Agent), CancellationToken.None);
}

/// <summary>A token with which an AI agent acts for a person.</summary>
/// <param name="Id">The ID for renewing and revoking it.</param>
/// <param name="Agent">The name that records give the agent.</param>
/// <param name="ExpiresAt">When it stops working, unless it is renewed.</param>
internal sealed record AgentTokenAnswer(string Id, string Agent, DateTimeOffset ExpiresAt)
{
    /// <summary>The value to send as <c>Authorization: Bearer</c>. Only the response that issues the token has it.</summary>
    public string? Secret { get; init; }

    /// <summary>Returns only the ID, so that the secret cannot leak into logs.</summary>
    public override string ToString() => Id;
}
