using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Audit;

internal static class AuditEndpointExtensions
{
    public static void MapAuditEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<AuditLogEndpoints>().Map(routes);
}
