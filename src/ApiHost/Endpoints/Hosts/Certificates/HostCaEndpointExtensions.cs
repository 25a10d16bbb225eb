using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hosts.Certificates;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;

/// <summary>Registers and maps the endpoints for SSH certificate authorities.</summary>
internal static class HostCaEndpointExtensions
{
    public static IServiceCollection AddHostCaEndpoints(this IServiceCollection services) => services.AddLoginCertificates();

    public static void MapHostCaEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<HostCaEndpoints>().Map(routes);
}
