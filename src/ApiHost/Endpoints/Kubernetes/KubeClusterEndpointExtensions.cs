using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

internal static class KubeClusterEndpointExtensions
{
    public static void MapKubeClusterEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<KubeClusterEndpoints>().Map(routes);
}
