using System.Diagnostics;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>The whole HTTP interface of a server without an API: health checks and metrics.</summary>
internal sealed class HealthEndpoint(HealthHandlers handlers, ServerMetrics metrics)
{
    /// <summary>Handles one request.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        var started = Stopwatch.GetTimestamp();
        // Probes and scrapes arrive every few seconds, so they are not exported as traces.
        if (Activity.Current is { } span) span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        var traceId = (Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom()).ToHexString();
        var response = context.Response;
        response.Headers.TraceParent = $"00-{traceId}-{(Activity.Current?.SpanId ?? ActivitySpanId.CreateRandom()).ToHexString()}-00";
        await RouteAsync(context, traceId);
        if (response.StatusCode == StatusCodes.Status404NotFound)
        {
            const string detail = "This server has no API. It serves only health checks and metrics.";
            await HealthHandlers.WriteJsonAsync(context, 404, HealthHandlers.CreateProblem(404, ApiError.NotFound, "Not found", detail, traceId));
        }

        metrics.RecordResponse(response.StatusCode, Stopwatch.GetElapsedTime(started));
    }

    private Task RouteAsync(HttpContext context, string traceId)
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
            "/healthz" => HealthHandlers.WriteLivenessAsync(context),
            "/readyz" => handlers.WriteReadinessAsync(context, traceId),
            _ => handlers.WriteMetricsAsync(context),
        };
    }
}
