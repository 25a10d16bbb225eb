using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Telemetry.Metrics;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Writes the responses of <c>/healthz</c>, <c>/readyz</c> and <c>/metrics</c> for every server role.</summary>
public sealed class HealthHandlers(Readiness readiness, MetricRegistry metrics, PolicyDataSource policy, ServerSettings settings)
{
    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Reports that the process is alive.</summary>
    public static Task WriteLivenessAsync(HttpContext context) => WriteJsonAsync(context, StatusCodes.Status200OK, new() { ["status"] = "ok" });

    /// <summary>Runs the readiness probes. Responds with 200, or with a 503 problem document that contains <paramref name="traceId"/>.</summary>
    public async Task WriteReadinessAsync(HttpContext context, string traceId)
    {
        var results = await readiness.Check(context.RequestAborted);
        var checks = new JsonObject();
        foreach (var (name, failure) in results) checks[name] = failure ?? "ok";
        // Invalid policy data does not fail readiness: the last valid data stays in use. This response is public, so details go to the log.
        var isPolicyStale = policy.Current is not null && policy.Problem is not null;
        checks["policy"] = isPolicyStale ? "the latest policy is invalid; the last valid policy remains active" : "ok";

        var failures = string.Join("; ", results.Where(result => result.Failure is not null).Select(result => $"{result.Name}: {result.Failure}"));
        if (failures.Length == 0)
        {
            await WriteJsonAsync(context, StatusCodes.Status200OK, new() { ["status"] = "ready", ["checks"] = checks });
            return;
        }

        var problem = CreateProblem(StatusCodes.Status503ServiceUnavailable, ApiError.Unavailable, "Service unavailable", failures, traceId);
        problem["checks"] = checks;
        context.Response.Headers.RetryAfter = "2";
        await WriteJsonAsync(context, StatusCodes.Status503ServiceUnavailable, problem);
    }

    /// <summary>Writes the Prometheus metrics. If they have their own address, other ports get an empty 404 response.</summary>
    public Task WriteMetricsAsync(HttpContext context)
    {
        if (settings.MetricsAddress is null || context.Connection.LocalPort == settings.MetricsAddress.Port)
            return WriteAsync(context, StatusCodes.Status200OK, "text/plain; version=0.0.4; charset=utf-8", metrics.Render());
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

    internal static Task WriteJsonAsync(HttpContext context, int status, JsonObject body) => WriteAsync(
        context, status, status < 400 ? "application/json" : "application/problem+json", Encoding.UTF8.GetBytes(body.ToJsonString(Json)));

    private static async Task WriteAsync(HttpContext context, int status, string contentType, byte[] body)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, contentType, body.Length);
        await response.BodyWriter.WriteAsync(body);
    }
}
