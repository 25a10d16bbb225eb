using System.Diagnostics;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// The W3C trace context of a request. Continues the caller's trace if the <c>traceparent</c> header is valid, and starts a new trace
/// otherwise. The response returns the context in its own <c>traceparent</c> header.
/// </summary>
internal sealed class RequestTrace
{
    private RequestTrace(string traceId, string spanId, bool sampled)
    {
        TraceId = traceId;
        Traceparent = $"00-{traceId}-{spanId}-{(sampled ? "01" : "00")}";
    }

    /// <summary>The trace ID, as 32 hex digits.</summary>
    public string TraceId { get; }

    /// <summary>The <c>traceparent</c> header value to pass to the next service.</summary>
    public string Traceparent { get; }

    /// <summary>Returns the request's trace context, creating it on first use.</summary>
    public static RequestTrace GetOrCreate(HttpContext context)
    {
        var existing = context.Features.Get<RequestTrace>();
        if (existing is not null) return existing;
        var trace = CreateForRequest(context);
        context.Features.Set(trace);
        return trace;
    }

    /// <summary>
    /// Names the request's span after its route. Spans of frequent automated requests (probes, scrapes, heartbeats and worker channels) are
    /// not recorded.
    /// </summary>
    public static void EnrichCurrentSpan(HttpContext context)
    {
        if (Activity.Current is not { IsAllDataRequested: true } span)
            return;
        // The root route of a group ends with a slash that clients don't send.
        var route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";
        if (route.Length > 1) route = route.TrimEnd('/');
        span.DisplayName = route.Length == 0 ? context.Request.Method : $"{context.Request.Method} {route}";
        span.SetTag("http.route", route).SetTag("http.response.status_code", context.Response.StatusCode);
        var isWorkerRoute =
            route.StartsWith("/api/v1/agent/", StringComparison.Ordinal) || route.StartsWith("/ws/agents/", StringComparison.Ordinal);
        var isRoutine = route is "/healthz" or "/readyz" or "/metrics" || (isWorkerRoute && span.ParentSpanId == default);
        if (isRoutine)
            span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
    }

    /// <summary>Links the request's span to a session's trace, so that an approver's trace leads to the session that they reviewed.</summary>
    public static void LinkToSessionTrace(string? traceparent)
    {
        if (ActivityContext.TryParse(traceparent, null, isRemote: true, out var context)) Activity.Current?.AddLink(new ActivityLink(context));
    }

    private static RequestTrace CreateForRequest(HttpContext context)
    {
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity)
            return new RequestTrace(activity.TraceId.ToHexString(), activity.SpanId.ToHexString(), activity.Recorded);
        var spanId = ActivitySpanId.CreateRandom().ToHexString();
        string? header = context.Request.Headers.TraceParent;
        return header is not null && ActivityContext.TryParse(header, null, out var parent)
            ? new RequestTrace(parent.TraceId.ToHexString(), spanId, parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
            : new RequestTrace(ActivityTraceId.CreateRandom().ToHexString(), spanId, sampled: true);
    }
}
