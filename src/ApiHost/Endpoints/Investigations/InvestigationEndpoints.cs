using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

internal static class InvestigationEndpoints
{
    public static IServiceCollection AddInvestigationEndpoints(this IServiceCollection services) => services.AddSingleton<OwnInvestigation>();

    public static void MapInvestigationEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<InvestigationRoutes>().Map(routes);
        routes.Activate<CommandRoutes>().Map(routes);
        routes.Activate<DraftRoute>().Map(routes);
    }
}
