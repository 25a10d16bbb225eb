using System.Text.Json.Nodes;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>The options and response writers of <c>/healthz</c> and <c>/readyz</c> for every server role.</summary>
public static class HealthResponses
{
    /// <summary>Returns options that run no checks and report that the process is alive.</summary>
    public static HealthCheckOptions CreateLivenessOptions() => new()
    {
        Predicate = _ => false,
        AllowCachingResponses = true,
        ResponseWriter = (context, _) => HealthHandlers.WriteJsonAsync(context, StatusCodes.Status200OK, new() { ["status"] = "ok" }),
    };

    /// <summary>Returns options that run all checks and respond with 200, or with a 503 problem document.</summary>
    /// <param name="getTraceId">Returns the trace ID for the problem document.</param>
    public static HealthCheckOptions CreateReadinessOptions(Func<HttpContext, string> getTraceId) => new()
    {
        AllowCachingResponses = true,
        ResponseWriter = (context, report) => WriteReadinessAsync(context, report, getTraceId(context)),
    };

    private static Task WriteReadinessAsync(HttpContext context, HealthReport report, string traceId)
    {
        // List the policy check last, after any checks that a role adds.
        var entries = report.Entries.OrderBy(entry => entry.Key == ReadinessCheckExtensions.PolicyCheckName).ToList();
        var checks = new JsonObject();
        foreach (var (name, entry) in entries) checks[name] = DescribeCheckResult(entry);
        if (report.Status != HealthStatus.Unhealthy)
            return HealthHandlers.WriteJsonAsync(context, StatusCodes.Status200OK, new() { ["status"] = "ready", ["checks"] = checks });

        var failures = entries.Where(entry => entry.Value.Status == HealthStatus.Unhealthy)
            .Select(entry => $"{entry.Key}: {DescribeCheckResult(entry.Value)}");
        var problem = HealthHandlers.CreateProblem(
            StatusCodes.Status503ServiceUnavailable, ApiError.Unavailable, "Service unavailable", string.Join("; ", failures), traceId);
        problem["checks"] = checks;
        context.Response.Headers.RetryAfter = "2";
        return HealthHandlers.WriteJsonAsync(context, StatusCodes.Status503ServiceUnavailable, problem);
    }

    private static string DescribeCheckResult(HealthReportEntry entry) => entry switch
    {
        { Status: HealthStatus.Healthy } => "ok",
        { Exception: OperationCanceledException } => $"timed out after {ReadinessCheckExtensions.TimeoutSeconds} s",
        // Show only the type: the message can contain host and user names, and this response is public.
        { Exception: { } error } => error.GetType().Name,
        _ => entry.Description ?? "failed",
    };
}
