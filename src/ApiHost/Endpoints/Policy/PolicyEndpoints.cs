using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

internal static class PolicyEndpoints
{
    public static IServiceCollection AddPolicyEndpoints(this IServiceCollection services) => services.AddSingleton<PolicyReview>();

    public static void MapPolicyEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<PolicyRoutes>().Map(routes);
        routes.Activate<PolicyProposalRoutes>().Map(routes);
        routes.Activate<PolicyTrialRoute>().Map(routes);
    }
}
