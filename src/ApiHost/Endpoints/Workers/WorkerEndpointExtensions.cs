using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

internal static class WorkerEndpointExtensions
{
    public static void MapWorkerEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<WorkerEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<WorkerEnrollmentEndpoints>().Map(routes);
    }
}
