using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>
/// Maps <c>/healthz</c> (the process is alive), <c>/readyz</c> (the database and the cluster are responding) and <c>/metrics</c>.
/// </summary>
internal sealed class HealthRoutes(HealthHandlers handlers)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup("").AllowAnonymous();
        var getOnly = new HttpMethodMetadata([HttpMethods.Get]);
        open.MapHealthChecks("/healthz", HealthResponses.CreateLivenessOptions())
            .WithMetadata(getOnly, new RouteDoc("Check that the process is alive") { AnswerExample = """{"status":"ok"}""" });
        open.MapHealthChecks("/readyz", HealthResponses.CreateReadinessOptions(context => RequestTrace.Of(context).TraceId))
            .WithMetadata(getOnly, new RouteDoc("Check that the database and the cluster are responding")
            {
                AnswerExample = """{"status":"ready","checks":{"database":"ok","runtime":"ok","policy":"ok"}}""",
                Codes = [ApiError.Unavailable],
            });
        open.Get("/metrics", handlers.WriteMetricsAsync, new RouteDoc("Get Prometheus metrics") { AnswerType = "text/plain" });
    }
}
