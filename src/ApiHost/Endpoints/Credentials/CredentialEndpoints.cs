using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Credentials;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

internal static class CredentialEndpoints
{
    public static IServiceCollection AddCredentialEndpoints(this IServiceCollection services) => services.AddCredentialLeases().AddLeaseKeeper();

    public static void MapCredentialEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<CredentialRoutes>().Map(routes);
        routes.Activate<RekeyRoute>().Map(routes);
    }
}
