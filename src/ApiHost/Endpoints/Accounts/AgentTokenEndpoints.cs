using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>The endpoints that issue, renew and revoke the tokens of AI agents.</summary>
internal sealed class AgentTokenEndpoints(AgentTokenService tokens)
{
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
        var result = await tokens.IssueAsync(caller.ToAuthor(), GetSignInId(context), request.Agent);
        if (result.Refusal is null) context.Response.Headers.CacheControl = "no-store";
        return ApiResults.From(result);
    }

    private async Task<ApiResult<AgentTokenAnswer>> RenewAsync(string id, ApiCaller caller, HttpContext context) =>
        ApiResults.From(await tokens.RenewAsync(caller.Actor, GetSignInId(context), id));

    private async Task<ApiResult<AgentTokenAnswer>> RevokeAsync(string id, ApiCaller caller) =>
        ApiResults.From(await tokens.RevokeAsync(caller.ToAuthor(), id));

    private static string? GetSignInId(HttpContext context) => AuthenticatedCaller.FromContext(context).SignInId;
}
