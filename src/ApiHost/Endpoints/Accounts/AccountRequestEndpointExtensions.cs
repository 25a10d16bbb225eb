using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Maps the endpoints for the request log of service accounts and AI agents.</summary>
internal static class AccountRequestEndpointExtensions
{
    public static void MapAccountRequestEndpoints(this IEndpointRouteBuilder routes) =>
        routes.GetOrCreateEndpoints<AccountRequestLogEndpoints>().Map(routes);
}
