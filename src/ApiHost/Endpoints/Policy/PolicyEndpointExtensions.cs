using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

internal static class PolicyEndpointExtensions
{
    public static void MapPolicyEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<PolicyEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<PolicySuggestionEndpoints>().Map(routes);
    }
}
