using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

internal static class InvestigationEndpointExtensions
{
    public static IServiceCollection AddInvestigationEndpoints(this IServiceCollection services) =>
        services.AddSingleton<InvestigationRouteResolver>();

    public static void MapInvestigationEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<InvestigationEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<InvestigationRecordEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<AdHocCommandEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<NotebookEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RunbookDraftEndpoints>().Map(routes);
    }
}
