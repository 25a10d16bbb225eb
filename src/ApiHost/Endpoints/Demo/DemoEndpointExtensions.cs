using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.SampleData;

namespace Cavra.Actors.ApiHost.Endpoints.Demo;

internal static class DemoEndpointExtensions
{
    public static IServiceCollection AddDemoEndpoints(this IServiceCollection services) => services
        .AddSingleton<SampleDataGenerator>()
        .AddSingleton<SampleDataEndpoints>();

    public static void MapDemoEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<SampleDataEndpoints>().Map(routes);
}
