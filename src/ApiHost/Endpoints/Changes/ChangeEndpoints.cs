using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

internal static class ChangeEndpoints
{
    public static IServiceCollection AddChangeEndpoints(this IServiceCollection services) => services
        .AddSingleton<ChangeReaders>()
        .AddHostedService(s => s.GetRequiredService<ChangeReaders>());

    public static void MapChangeEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<ChangeRoutes>().Map(routes);
}
