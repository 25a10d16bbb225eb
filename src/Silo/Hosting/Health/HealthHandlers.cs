using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Cavra.Actors.Telemetry.Metrics;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Serves <c>/metrics</c> for every server role, and writes the JSON bodies of the health endpoints.</summary>
public sealed class HealthHandlers(MetricRegistry metrics, ServerSettings settings)
{
    private static readonly JsonSerializerOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes the Prometheus metrics. If they have their own address, other ports get an empty 404 response.</summary>
    public Task WriteMetricsAsync(HttpContext context)
    {
        if (settings.MetricsAddress is null || context.Connection.LocalPort == settings.MetricsAddress.Port)
            return WriteResponseAsync(context, StatusCodes.Status200OK, "text/plain; version=0.0.4; charset=utf-8", metrics.RenderPrometheusText());
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }

    internal static JsonObject CreateProblem(int status, string code, string title, string detail, string traceId) => new()
    {
        ["type"] = "urn:cavra:problem:" + code,
        ["title"] = title,
        ["status"] = status,
        ["detail"] = detail,
        ["code"] = code,
        ["trace_id"] = traceId,
    };

    internal static Task WriteJsonAsync(HttpContext context, int status, JsonObject body) => WriteResponseAsync(
        context, status, status < 400 ? "application/json" : "application/problem+json", Encoding.UTF8.GetBytes(body.ToJsonString(JsonOptions)));

    private static async Task WriteResponseAsync(HttpContext context, int status, string contentType, byte[] body)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, contentType, body.Length);
        await response.BodyWriter.WriteAsync(body);
    }
}
