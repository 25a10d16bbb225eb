using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>
/// Maps <c>/healthz</c> (the process is alive), <c>/readyz</c> (the database and the cluster are responding) and <c>/metrics</c>.
/// </summary>
internal sealed class HealthEndpoints(HealthHandlers handlers)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var anonymous = routes.MapGroup("").AllowAnonymous();
        var getOnly = new HttpMethodMetadata([HttpMethods.Get]);
        anonymous.MapHealthChecks("/healthz", HealthResponses.CreateLivenessOptions())
            .WithMetadata(getOnly, new RouteDoc("Check that the process is alive") { ResponseExample = """{"status":"ok"}""" });
        anonymous.MapHealthChecks("/readyz", HealthResponses.CreateReadinessOptions(context => RequestTrace.GetOrCreate(context).TraceId))
            .WithMetadata(getOnly, new RouteDoc("Check that the database and the cluster are responding")
            {
                ResponseExample = """{"status":"ready","checks":{"database":"ok","runtime":"ok","policy":"ok"}}""",
                ErrorCodes = [ApiError.Unavailable],
            });
        anonymous.MapGet("/metrics", handlers.WriteMetricsAsync, new RouteDoc("Get Prometheus metrics") { ResponseMediaType = "text/plain" });
    }
}
