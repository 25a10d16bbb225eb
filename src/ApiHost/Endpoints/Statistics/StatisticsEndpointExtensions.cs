using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

internal static class StatisticsEndpointExtensions
{
    public static IServiceCollection AddStatisticsEndpoints(this IServiceCollection services) => services.AddHostedService<WorkerCapacitySampler>();

    public static void MapStatisticsEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<RunbookStatisticsEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<WorkerCapacityEndpoints>().Map(routes);
    }
}
