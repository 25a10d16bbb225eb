using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

internal static class StatisticsEndpoints
{
    public static IServiceCollection AddStatisticsEndpoints(this IServiceCollection services) => services.AddHostedService<CapacitySampler>();

    public static void MapStatisticsEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<RunbookStatisticsRoute>().Map(routes);
        routes.Activate<CapacityRoute>().Map(routes);
    }
}
