using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Registers and maps the endpoints for incoming webhooks.</summary>
internal static class HookEndpointExtensions
{
    public static IServiceCollection AddHookEndpoints(this IServiceCollection services) => services
        .AddSingleton<HookSecretProtector>()
        .AddSingleton<HookDeliveryVerifier>()
        .AddSingleton<HookEditor>()
        .AddSingleton<HookMetrics>()
        .AddSingleton<HookDeliveryHandler>()
        .AddSingleton<HookTestHandler>();

    public static void MapHookEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<HookEndpoints>().Map(routes);
}
