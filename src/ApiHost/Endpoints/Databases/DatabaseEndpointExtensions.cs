using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

internal static class DatabaseEndpointExtensions
{
    public static void MapDatabaseEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<DatabaseEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<SqlResultEndpoints>().Map(routes);
    }
}
