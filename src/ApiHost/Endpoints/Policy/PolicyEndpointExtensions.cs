using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

internal static class PolicyEndpointExtensions
{
    public static IServiceCollection AddPolicyEndpoints(this IServiceCollection services) => services.AddSingleton<PolicyTextValidator>();

    public static void MapPolicyEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<PolicyEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<PolicyProposalEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<PolicyPresetEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<PolicyTrialEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<PolicySuggestionEndpoints>().Map(routes);
    }
}
