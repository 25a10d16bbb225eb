using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Silo.Hosts;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

internal static class HostEndpointExtensions
{
    public static IServiceCollection AddHostEndpoints(this IServiceCollection services) => services.AddSingleton<HostKeyScanner>();

    public static void MapHostEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<HostEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<HostConnectionEndpoints>().Map(routes);
    }
}
