using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

/// <summary>Lists and explains the policy's access entries, and proposes changes to them.</summary>
internal sealed class AccessEndpoints(
    AccessListService entries, AccessExplainer explainer, HostAccessLister hostAccess, TargetFinder<InventoryHost> hosts,
    PolicyProposalService proposals)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/access", ListAsync).WithSummary("List the entries that limit targets and runbooks to teams").WithQuery<NoQuery>();
        group.MapPost("/access", ProposeEntryAsync)
            .WithSummary("Propose a policy with one more access entry")
            .WithRequestExample("""{"group":"payments","targets":"team=payments","runbooks":["rb-pay-*"]}""")
            .WithStatus(201)
            .ProducesErrors(ApiError.PolicyInFile, ApiError.TooManyProposals)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/access/{id}/remove", ProposeRemovalAsync)
            .WithSummary("Propose a policy without an access entry")
            .WithRequestExample("""{"reason":"the team was merged"}""")
            .AllowEmptyBody()
            .WithStatus(201)
            .ProducesErrors(ApiError.PolicyInFile, ApiError.PolicyCustomized, ApiError.TooManyProposals)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapGet("/access-explanation", ExplainAsync).WithSummary("Explain a user's access to targets, a runbook or both");
        group.MapGet("/hosts/{id}/access", ListHostAccessAsync)
            .WithSummary("List who may run commands, run runbooks or approve on a host")
            .WithQuery<NoQuery>();
    }

    private async Task<ApiResult<AccessList>> ListAsync(ApiCaller caller) => await entries.ListAsync(caller.Actor);

    private async Task<ApiResult<PolicyProposal>> ProposeEntryAsync(AccessRequest request, ApiCaller caller, CancellationToken token) =>
        ApiResults.From(await entries.ProposeEntryAsync(caller.ToAuthor(), request.ToEntry(), request.Reason, token), proposals.ToReceipt);

    private async Task<ApiResult<PolicyProposal>> ProposeRemovalAsync(string id, AccessRemoval request, ApiCaller caller, CancellationToken token) =>
        ApiResults.From(await entries.ProposeRemovalAsync(caller.ToAuthor(), id, request.Reason, token), proposals.ToReceipt);

    private async Task<ApiResult<AccessExplanation>> ExplainAsync(Query<AccessExplanationQuery> query, ApiCaller caller)
    {
        var request = query.Value;
        return ApiResults.From(await explainer.ExplainAsync(caller.Actor, request.User, request.Target, RunbookIds.Normalize(request.Runbook)));
    }

    private async Task<ApiResult<HostAccessList>> ListHostAccessAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var found = await hosts.FindAsync(caller.Actor, id, token);
        if (found.Item is not { } host) return found.Refusal!;
        return await hostAccess.ListAsync(caller.Tenant, host);
    }
}
