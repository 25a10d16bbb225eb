using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>Maps the endpoints for schedules.</summary>
internal static class ScheduleEndpoints
{
    public static void MapScheduleEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<ScheduleRoutes>().Map(routes);
}
