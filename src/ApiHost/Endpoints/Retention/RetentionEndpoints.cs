using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>Maps the endpoints for retention.</summary>
internal static class RetentionEndpoints
{
    public static void MapRetentionEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<RetentionRoutes>().Map(routes);
}
