using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

internal static class ChangeEndpointExtensions
{
    public static IServiceCollection AddChangeEndpoints(this IServiceCollection services) => services
        .AddSingleton<ChangeNotificationService>()
        .AddHostedService(s => s.GetRequiredService<ChangeNotificationService>());

    public static void MapChangeEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<ChangeStreamEndpoints>().Map(routes);
}
