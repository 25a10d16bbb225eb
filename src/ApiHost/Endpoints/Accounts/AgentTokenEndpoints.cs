using System.Security.Cryptography;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    private const int MaxNameLength = 64;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>How long an expired token can still be renewed, as it must be after a laptop has slept.</summary>
    private static readonly TimeSpan RecordLifetime = TimeSpan.FromDays(7);

    private static readonly Refusal Unknown = Refusal.Create(ApiError.NotFound, "You have no AI agent's token with this ID.");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/agent-tokens").RequireAuthorization(AccessPolicies.HumanOperator);
        group.MapTypedPost("", IssueAsync, new RouteDoc("Issue a token with which an AI agent acts for you, without the admin role, for five minutes")
        {
            Status = 201,
            Body = new("AgentTokenRequest", static body => ReadAgent(body)),
            BodyExample = """{"agent":"claude"}""",
            ErrorCodes = [ApiError.AgentsStopped],
        });
        group.MapTypedPost("/{id}/renew", RenewAsync, new RouteDoc("Make your AI agent's token last for five minutes from now"));
        group.MapTypedDelete("/{id}", RevokeAsync, new RouteDoc("Revoke your AI agent's token"));
    }

    private static string ReadAgent(JsonBody body) =>
        body.ReadName("agent", "The name that records give the agent", MaxNameLength, required: true) ?? "";

    private static string GetId(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    private async Task<ApiResult<AgentTokenAnswer>> IssueAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<AgentTokenAnswer>.ProblemWritten;
        var agent = ReadAgent(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<AgentTokenAnswer>.ProblemWritten;
        var person = AuthenticatedCaller.FromContext(context).Actor;
        if (accounts.GetAiAgentStopError(person) is { } stopped)
            return Refusal.Create(stopped.Code, stopped.Problem);

        // The token would lose the owner, who could then approve the agent's runs.
        if (person.Owner is not null)
            return Refusal.Create(ApiError.PersonRequired, "Only a person's own login can issue a token for an AI agent.");

        // Store the token last, so that it never works without the audit entry.
        var token = Describe(context, "at-" + RandomNumberGenerator.GetHexString(16, lowercase: true), agent);
        await AuditAsync(context, "agent_token.issue", token);
        var secret = AgentTokenValidator.GenerateToken();
        await store.AddAsync(AccountTokenFormat.ComputeHash(secret), token, clock.Time.GetUtcNow() - RecordLifetime);
        context.Response.Headers.CacheControl = "no-store";
        return new AgentTokenAnswer(token.Id, agent, token.ExpiresAt) { Secret = secret };
    }

    private async Task<ApiResult<AgentTokenAnswer>> RenewAsync(HttpContext context)
    {
        if (await store.RenewAsync(Describe(context, GetId(context), agent: "")) is not { } token)
            return Unknown;
        return new AgentTokenAnswer(token.Id, token.Agent, token.ExpiresAt);
    }

    private async Task<ApiResult<AgentTokenAnswer>> RevokeAsync(HttpContext context)
    {
        if (await store.RemoveAsync(AuthenticatedCaller.FromContext(context).Actor, GetId(context)) is not { } token)
            return Unknown;
        await AuditAsync(context, "agent_token.revoke", token);
        return new AgentTokenAnswer(token.Id, token.Agent, clock.Time.GetUtcNow());
    }

    private AgentToken Describe(HttpContext context, string id, string agent)
    {
        var caller = AuthenticatedCaller.FromContext(context);
        var roles = caller.Actor.Roles.RemoveAll(OnCallRole.IsOnCallRole);
        return new(id, caller.Actor.Tenant, caller.Actor.Subject, agent, roles, caller.SignInId, clock.Time.GetUtcNow() + Lifetime);
    }

    private Task AuditAsync(HttpContext context, string action, AgentToken token) => auditLog.WriteEntryAsync(
        new(
            time.GetUtcNow(), token.Subject, token.Tenant, action, token.Id, "ok", AuthenticatedCaller.GetClientIpAddress(context),
            RequestTrace.GetOrCreate(context).TraceId, token.Agent),
        CancellationToken.None);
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
