using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Handles <c>GET /api/v1/account-requests</c>, which lists the requests of service accounts and AI agents, including denied requests.
/// </summary>
internal sealed class AccountRequestLogEndpoints(IAccountRequestReader requests, IAccountDirectory accounts, RunAuthorizer access)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/account-requests", ListAsync)
        .WithSummary("List requests made by service accounts and AI agents, newest first. A page can be short or empty even when more pages follow")
        .RequireAuthorization(AccessPolicies.ViewAccountRequests);

    private Task<ApiResult<Page<AccountCall>>> ListAsync(Query<AccountCallQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var filter = query.Value;
            bool? isRefused = filter.Outcome is null ? null : filter.Outcome == "refused";
            var page = await requests.ListRequestsAsync(caller.Tenant, filter.Account, isRefused, filter.Limit, filter.Cursor, token);
            var visible = await access.FilterAsync(caller.Actor, page.Items, call => call.Run?.SessionId, token);
            return page with { Items = [.. visible.Select(call => HideUnattributedDetails(caller.Actor, call))] };
        });

    // A request without a run can concern any team, so only the person behind it sees its details.
    private AccountCall HideUnattributedDetails(Actor actor, AccountCall call)
    {
        var person = call.Person ?? accounts.GetItems(actor.Tenant).GetValueOrDefault(call.Account)?.Owner;
        if (call.Run is not null || person == actor.Person || !access.IsLimited(actor)) return call;
        return call with { Object = OutOfScopeRedactor.HiddenPlaceholder, Detail = null };
    }
}
