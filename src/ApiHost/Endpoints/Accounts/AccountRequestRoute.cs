using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Handles <c>GET /api/v1/account-requests</c>, which lists the requests of service accounts and AI agents, including denied requests.
/// </summary>
internal sealed class AccountRequestRoute(IAccountRequests requests)
{
    public void Map(IEndpointRouteBuilder routes) => routes.Get("/api/v1/account-requests", List, new RouteDoc(
        "List requests made by service accounts and AI agents, newest first. A page can be short or empty even when more pages follow")
    {
        Answer = typeof(Page<AccountCall>),
        Query =
        [
            new("account", "Filter by account name"), new("outcome",
                "Filter by outcome: 'ok', or 'refused' for all other outcomes", Schema: Field.OneOf("ok, refused")), .. Field.Page,
        ],
    }).RequireAuthorization(AccessPolicies.Requests);

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (account, outcome, limit, cursor) = (query.Text("account"), query.Text("outcome"), query.Limit, query.Cursor);
        if (outcome is not (null or "ok" or "refused")) query.Fail<string>("outcome", "must be ok or refused");
        if (!await query.IsGood()) return;
        bool? refused = outcome is null ? null : outcome == "refused";
        await Paging.Answer(context, () => requests.List(Caller.Of(context).Actor.Tenant, account, refused, limit, cursor, context.RequestAborted));
    }
}
