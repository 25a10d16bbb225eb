using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

/// <summary>Registers and maps the endpoints for access by team.</summary>
internal static class TeamEndpointExtensions
{
    public static IServiceCollection AddTeamEndpoints(this IServiceCollection services) => services.AddSingleton<TeamAccessGuard>();

    public static void MapTeamEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<AccessEndpoints>().Map(routes);
}
