using Cavra.Actors.ApiHost.Endpoints.Removals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Credentials;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

internal static class CredentialEndpointExtensions
{
    public static IServiceCollection AddCredentialEndpoints(this IServiceCollection services) => services.AddCredentialLeases().AddLeaseCleanup();

    public static void MapCredentialEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<CredentialEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<CredentialUsageEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RekeyEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RemovalEndpoints>().Map(routes);
    }
}
