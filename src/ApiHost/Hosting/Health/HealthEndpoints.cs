using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Hosting.Health;

internal static class HealthEndpoints
{
    public static IServiceCollection AddHealthEndpoints(this IServiceCollection services) => services
        .AddSingleton<ProcessMetrics>()
        .AddSingleton<InstallationGauges>()
        .AddHostedService(s => s.GetRequiredService<InstallationGauges>());

    public static void MapHealthEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<HealthRoutes>().Map(routes);
}
