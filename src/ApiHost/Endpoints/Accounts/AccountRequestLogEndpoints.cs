using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/account-requests", ListAccountRequestsAsync, new RouteDoc(
        "List requests made by service accounts and AI agents, newest first. A page can be short or empty even when more pages follow")
    {
        ResponseType = typeof(Page<AccountCall>),
        QueryParameters =
        [
            new("account", "Filter by account name"), new("outcome",
                "Filter by outcome: 'ok' (succeeded) or 'refused' (any other outcome)", Schema: QueryParameterDoc.CreateEnumSchema("ok, refused")),
                .. QueryParameterDoc.PagingParameters,
        ],
    }).RequireAuthorization(AccessPolicies.ViewAccountRequests);

    private async Task ListAccountRequestsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (account, outcome, limit, cursor) = (query.ReadText("account"), query.ReadText("outcome"), query.Limit, query.Cursor);
        if (outcome is not (null or "ok" or "refused")) query.Fail<string>("outcome", "must be 'ok' or 'refused'");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        bool? refused = outcome is null ? null : outcome == "refused";
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await requests.ListRequestsAsync(actor.Tenant, account, refused, limit, cursor, context.RequestAborted);
            var visible = await access.FilterAsync(actor, page.Items, call => call.Run?.SessionId, context.RequestAborted);
            return page with { Items = [.. visible.Select(call => HideUnattributedDetails(actor, call))] };
        });
    }

    // A request without a run can concern any team, so only the person behind it sees its details.
    private AccountCall HideUnattributedDetails(Actor actor, AccountCall call)
    {
        var person = call.Person ?? accounts.GetItems(actor.Tenant).GetValueOrDefault(call.Account)?.Owner;
        if (call.Run is not null || person == actor.Person || !access.IsLimited(actor)) return call;
        return call with { Object = OutOfScopeRedactor.HiddenPlaceholder, Detail = null };
    }
}
