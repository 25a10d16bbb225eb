using System.Diagnostics;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Serves health checks and metrics, which are the only HTTP routes of a server without an API.</summary>
internal sealed class HealthOnlyEndpoints(HealthCheckService checks, HealthHandlers handlers, ServerMetrics metrics)
{
    private readonly HealthCheckMiddleware _liveness = CreateMiddleware(HealthResponses.CreateLivenessOptions(), checks);
    private readonly HealthCheckMiddleware _readiness =
        CreateMiddleware(HealthResponses.CreateReadinessOptions(context => context.TraceIdentifier), checks);

    public async Task HandleRequestAsync(HttpContext context)
    {
        var started = Stopwatch.GetTimestamp();
        // Probes and scrapes arrive every few seconds, so they are not exported as traces.
        if (Activity.Current is { } span) span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        var traceId = (Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom()).ToHexString();
        context.TraceIdentifier = traceId;
        var response = context.Response;
        response.Headers.TraceParent = $"00-{traceId}-{(Activity.Current?.SpanId ?? ActivitySpanId.CreateRandom()).ToHexString()}-00";
        await RouteRequestAsync(context, traceId);
        if (response.StatusCode == StatusCodes.Status404NotFound)
        {
            const string detail = "This server has no API. It serves only health checks and metrics.";
            await HealthHandlers.WriteJsonAsync(context, 404, HealthHandlers.CreateProblem(404, ApiError.NotFound, "Not found", detail, traceId));
        }

        metrics.RecordResponse(response.StatusCode, Stopwatch.GetElapsedTime(started));
    }

    private static HealthCheckMiddleware CreateMiddleware(HealthCheckOptions options, HealthCheckService checks) =>
        new(_ => Task.CompletedTask, Options.Create(options), checks);

    private Task RouteRequestAsync(HttpContext context, string traceId)
    {
        var (path, method) = (context.Request.Path.ToString().TrimEnd('/').ToLowerInvariant(), context.Request.Method);
        if (path is not ("/healthz" or "/readyz" or "/metrics"))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        if (!HttpMethods.IsGet(method) && !HttpMethods.IsHead(method))
        {
            context.Response.Headers.Allow = "GET, HEAD";
            var problem = HealthHandlers.CreateProblem(405, ApiError.MethodNotAllowed,
                "Method not allowed", $"{path} supports GET and HEAD.", traceId);
            return HealthHandlers.WriteJsonAsync(context, 405, problem);
        }

        return path switch
        {
            "/healthz" => _liveness.InvokeAsync(context),
            "/readyz" => _readiness.InvokeAsync(context),
            _ => handlers.WriteMetricsAsync(context),
        };
    }
}
