using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary><c>/healthz</c> (the process answers), <c>/readyz</c> (database and runtime answer) and <c>/metrics</c>.</summary>
internal sealed class HealthRoutes(HealthHandlers handlers)
{
    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup("").WithMetadata(Access.Open);
        open.Get("/healthz", HealthHandlers.WriteLivenessAsync, new RouteDoc("Check that the process is alive") { AnswerExample = """{"status":"ok"}""" });
        open.Get(
            "/readyz",
            context => handlers.WriteReadinessAsync(context, RequestTrace.Of(context).TraceId),
            new RouteDoc("Check that the database and the cluster are responding")
            {
                AnswerExample = """{"status":"ready","checks":{"database":"ok","runtime":"ok","policy":"ok"}}""",
                Codes = [ApiError.Unavailable],
            }
        );
        open.Get("/metrics", handlers.WriteMetricsAsync, new RouteDoc("Get Prometheus metrics") { AnswerType = "text/plain" });
    }
}
