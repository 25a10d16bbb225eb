using Cavra.Actors.ApiHost.Http;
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
            .WithMetadata(getOnly).WithSummary("Check that the process is alive").WithResponseExample("""{"status":"ok"}""");
        anonymous.MapHealthChecks("/readyz", HealthResponses.CreateReadinessOptions(context => RequestTrace.GetOrCreate(context).TraceId))
            .WithMetadata(getOnly).WithSummary("Check that the database and the cluster are responding")
            .WithResponseExample("""{"status":"ready","checks":{"database":"ok","runtime":"ok","policy":"ok"}}""")
            .ProducesErrors(ApiError.Unavailable);
        anonymous.MapGet("/metrics", handlers.WriteMetricsAsync).WithSummary("Get Prometheus metrics").ProducesContent("text/plain");
    }
}
