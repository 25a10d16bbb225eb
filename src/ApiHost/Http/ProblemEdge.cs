using System.Diagnostics;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// The outermost middleware. Adds <c>traceparent</c> to every response, and converts exceptions and error responses without a body to
/// problem details. The message of an unexpected exception is never sent to the client.
/// </summary>
internal sealed partial class ProblemEdge(RequestDelegate next, ProcessMetrics metrics, ILogger<ProblemEdge> logger)
{
    /// <summary>Processes the request and records its response metrics. A WebSocket is counted when it closes.</summary>
    public async Task Invoke(HttpContext context)
    {
        var started = Stopwatch.GetTimestamp();
        await Guarded(context);
        RequestTrace.Describe(context);
        var status = context.Response.StatusCode;
        var waits =
            status == StatusCodes.Status101SwitchingProtocols
            || context.Request.Headers.ContainsKey("Prefer")
            || context.Request.Query.ContainsKey("wait")
            || context.Response.ContentType == ChangeRoutes.MediaType;
        metrics.Answered(status, waits ? null : Stopwatch.GetElapsedTime(started));
    }

    private async Task Guarded(HttpContext context)
    {
        context.Response.Headers.TraceParent = RequestTrace.Of(context).Traceparent;
        try
        {
            await next(context);
            var response = context.Response;
            if (response.StatusCode >= 400 && !response.HasStarted && response.ContentType is null)
                await ProblemAnswer.Write(context, GetCodeForStatus(response.StatusCode), DetailOf(context));
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, so no response can be sent.
        }
        catch (BadHttpRequestException e)
        {
            await Answer(context, GetCodeForStatus(e.StatusCode), e.Message);
        }
        catch (EvidenceSigningException e)
        {
            Unavailable(context.Request.Method, context.Request.Path, e.GetType().Name, e.Message);
            await Answer(context, ApiError.Unavailable, e.Message);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            Unavailable(context.Request.Method, context.Request.Path, e.GetType().Name, e.Message);
            await Answer(context, ApiError.Unavailable, "The service is temporarily unavailable. Try again shortly.");
        }
        catch (Exception e)
        {
            Failed(e, context.Request.Method, context.Request.Path, RequestTrace.Of(context).TraceId);
            await Answer(context, ApiError.InternalError, "An internal error occurred. Search the server logs for the trace ID.");
        }
    }

    private static async Task Answer(HttpContext context, ApiError code, string detail)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        var trace = context.Response.Headers.TraceParent;
        context.Response.Clear();
        context.Response.Headers.TraceParent = trace;
        await ProblemAnswer.Write(context, code, detail);
    }

    private static string DetailOf(HttpContext context) => context.Response.StatusCode switch
    {
        404 => "No endpoint exists at this URL.",
        405 => $"This endpoint does not support {context.Request.Method}. Allowed methods: {context.Response.Headers.Allow}.",
        _ => GetCodeForStatus(context.Response.StatusCode).Title + ".",
    };

    /// <summary>Returns the error code for a status that the framework set without a response body.</summary>
    private static ApiError GetCodeForStatus(int status) => status switch
    {
        400 => ApiError.ValidationFailed,
        401 => ApiError.Unauthorized,
        403 => ApiError.Forbidden,
        404 => ApiError.NotFound,
        405 => ApiError.MethodNotAllowed,
        408 => ApiError.MalformedBody,
        413 => ApiError.BodyTooLarge,
        415 => ApiError.UnsupportedMediaType,
        429 => ApiError.RateLimited,
        503 => ApiError.Unavailable,
        >= 500 => ApiError.InternalError,
        _ => ApiError.ValidationFailed,
    };
}
