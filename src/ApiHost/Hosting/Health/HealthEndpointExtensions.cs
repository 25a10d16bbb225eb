using Cavra.Actors.ApiHost.Endpoints.Diagnostics;
using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Hosting.Health;

internal static class HealthEndpointExtensions
{
    public static IServiceCollection AddHealthEndpoints(this IServiceCollection services) => services
        .AddSingleton<ApiServerMetrics>()
        .AddSingleton<DatabaseGaugeCollector>()
        .AddHostedService(s => s.GetRequiredService<DatabaseGaugeCollector>());

    public static void MapHealthEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<HealthEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<DiagnosticEndpoints>().Map(routes);
    }
}
