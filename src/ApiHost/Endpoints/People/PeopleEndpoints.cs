using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.People;

/// <summary>Maps the endpoints for users.</summary>
internal static class PeopleEndpoints
{
    public static void MapPeopleEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<PeopleRoutes>().Map(routes);
}
