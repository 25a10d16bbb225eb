using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

internal static class ScheduleEndpointExtensions
{
    public static void MapScheduleEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<ScheduleEndpoints>().Map(routes);
}
