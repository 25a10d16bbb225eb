using Cavra.Actors.ApiHost.Endpoints.SinglePerson;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Proposals;

/// <summary>The routes that every kind of proposal has: list, get, accept and decline.</summary>
internal sealed class ProposalReviewEndpoints<T, TDecision>(IProposalStore<T> store, ProposalService<T> service, ConfirmationLinkService links)
    where T : Proposal
    where TDecision : ProposalDecision
{
    private const string DecisionExample = """{"notes":"as agreed"}""";

    private static readonly Refusal NotFound = Refusal.Create(ApiError.NotFound, "The proposal was not found.");

    /// <summary>Maps the routes, and returns the one that accepts a proposal.</summary>
    /// <param name="noun">The kind's name in the API reference, such as <c>policy proposal</c>.</param>
    public RouteHandlerBuilder Map(RouteGroupBuilder group, string noun, AuthorizationPolicy acceptPolicy, AuthorizationPolicy declinePolicy)
    {
        group.MapGet("", ListAsync).WithSummary($"List {noun}s, newest first");
        group.MapGet("/{id}", GetAsync).WithSummary($"Get a {noun}");
        group.MapPost("/{id}/decline", DeclineAsync)
            .WithSummary($"Decline or withdraw a {noun}")
            .WithRequestExample(DecisionExample)
            .AllowEmptyBody()
            .ProducesErrors(ApiError.ProposalDecided)
            .RequireAuthorization(declinePolicy);
        return group.MapPost("/{id}/accept", AcceptAsync)
            .WithSummary($"Accept a {noun} and apply its change")
            .WithRequestExample(DecisionExample)
            .AllowEmptyBody()
            .ProducesErrors(ApiError.ProposalDecided, ApiError.ConfirmationRequired)
            .RequireAuthorization(acceptPolicy);
    }

    private Task<ApiResult<Page<T>>> ListAsync(Query<ProposalQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var page = await store.ListAsync(caller.Tenant, query.Value.State, query.Value.Limit, query.Value.Cursor, token);
            List<T?> presented = [];
            foreach (var stored in page.Items) presented.Add(await service.PresentAsync(caller.Actor, stored, token));
            return page with { Items = [.. presented.OfType<T>()] };
        });

    private async Task<ApiResult<T>> GetAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await store.FindAsync(caller.Tenant, id, token) is not { } stored) return NotFound;
        if (await service.PresentAsync(caller.Actor, stored, token) is not { } proposal) return NotFound;
        return proposal;
    }

    private Task<ApiResult<T>> AcceptAsync(string id, TDecision request, ApiCaller caller, CancellationToken token) =>
        DecideAsync(id, ProposalState.Accepted, request.Notes, caller, token);

    private Task<ApiResult<T>> DeclineAsync(string id, TDecision request, ApiCaller caller, CancellationToken token) =>
        DecideAsync(id, ProposalState.Declined, request.Notes, caller, token);

    private async Task<ApiResult<T>> DecideAsync(string id, ProposalState state, string? notes, ApiCaller caller, CancellationToken token)
    {
        if (await store.FindAsync(caller.Tenant, id, token) is not { } stored) return NotFound;
        if (await service.PresentAsync(caller.Actor, stored, token) is not { } proposal) return NotFound;
        if (state == ProposalState.Accepted && await links.InterceptAcceptanceAsync(caller.Tenant, stored, notes) is { } link) return link;
        return ApiResults.From(await service.DecideAsync(caller.ToAuthor(), proposal, state, notes, token), service.ToReceipt);
    }
}
