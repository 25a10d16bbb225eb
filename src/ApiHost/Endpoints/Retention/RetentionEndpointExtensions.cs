using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

internal static class RetentionEndpointExtensions
{
    public static void MapRetentionEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<RetentionEndpoints>().Map(routes);
}
