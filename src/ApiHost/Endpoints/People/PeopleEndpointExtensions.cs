using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.People;

internal static class PeopleEndpointExtensions
{
    public static void MapPeopleEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<PeopleEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<UserEndpoints>().Map(routes);
    }
}
