using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.SampleData;

namespace Cavra.Actors.ApiHost.Endpoints.Demo;

internal static class DemoEndpoints
{
    public static IServiceCollection AddDemoEndpoints(this IServiceCollection services) => services
        .AddSingleton<MadeUpHistory>()
        .AddSingleton<HistoryRoutes>();

    public static void MapDemoEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<HistoryRoutes>().Map(routes);
}
