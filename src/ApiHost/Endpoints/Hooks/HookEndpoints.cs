using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Registers and maps the endpoints for incoming webhooks.</summary>
internal static class HookEndpoints
{
    public static IServiceCollection AddHookEndpoints(this IServiceCollection services) => services
        .AddSingleton<HookSecrets>()
        .AddSingleton<DeliveryCheck>()
        .AddSingleton<HookEditor>()
        .AddSingleton<HookMetrics>()
        .AddSingleton<ReceiveDelivery>()
        .AddSingleton<TryDelivery>();

    public static void MapHookEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<HookRoutes>().Map(routes);
}
