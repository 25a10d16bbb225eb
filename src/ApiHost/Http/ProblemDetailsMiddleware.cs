using System.Diagnostics;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// The outermost middleware. Adds <c>traceparent</c> and the version headers to every response, and converts exceptions and error responses
/// without a body to problem details. The message of an unexpected exception is never sent to the client.
/// </summary>
internal sealed partial class ProblemDetailsMiddleware(RequestDelegate next, ApiServerMetrics metrics, ILogger<ProblemDetailsMiddleware> logger)
{
    private static readonly string Version = ProductVersion.Number;
    private static readonly string Format = FormatLevel.Newest.ToString(CultureInfo.InvariantCulture);

    /// <summary>Processes the request and records its response metrics. A WebSocket is counted when it closes.</summary>
    public async Task InvokeAsync(HttpContext context)
    {
        var started = Stopwatch.GetTimestamp();
        await InvokeWithErrorHandlingAsync(context);
        RequestTrace.EnrichCurrentSpan(context);
        var status = context.Response.StatusCode;
        var isLongRunning =
            status == StatusCodes.Status101SwitchingProtocols
            || context.Request.Headers.ContainsKey("Prefer")
            || context.Request.Query.ContainsKey("wait")
            || context.Response.ContentType == ChangeStreamEndpoints.MediaType;
        metrics.RecordResponse(status, isLongRunning ? null : Stopwatch.GetElapsedTime(started));
    }

    private async Task InvokeWithErrorHandlingAsync(HttpContext context)
    {
        context.Response.Headers.TraceParent = RequestTrace.GetOrCreate(context).Traceparent;
        AddVersionHeaders(context.Response);
        try
        {
            await next(context);
            var response = context.Response;
            if (response.StatusCode >= 400 && !response.HasStarted && response.ContentType is null)
                await ProblemResponseWriter.WriteAsync(context, GetCodeForStatus(response.StatusCode), GetDetailForStatus(context));
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, so no response can be sent.
        }
        catch (BadHttpRequestException e)
        {
            await WriteProblemOrAbortAsync(context, GetCodeForStatus(e.StatusCode), e.Message);
        }
        catch (EvidenceSigningException e)
        {
            LogServiceUnavailable(context.Request.Method, context.Request.Path, e.GetType().Name, e.Message);
            await WriteProblemOrAbortAsync(context, ApiError.Unavailable, e.Message);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            LogServiceUnavailable(context.Request.Method, context.Request.Path, e.GetType().Name, e.Message);
            await WriteProblemOrAbortAsync(context, ApiError.Unavailable, "The service is temporarily unavailable. Try again shortly.");
        }
        catch (Exception e)
        {
            LogRequestFailed(e, context.Request.Method, context.Request.Path, RequestTrace.GetOrCreate(context).TraceId);
            await WriteProblemOrAbortAsync(context, ApiError.InternalError, "An internal error occurred. Search the server logs for the trace ID.");
        }
    }

    private static void AddVersionHeaders(HttpResponse response)
    {
        response.Headers[ServerVersionHeaders.Version] = Version;
        response.Headers[ServerVersionHeaders.Format] = Format;
    }

    private static async Task WriteProblemOrAbortAsync(HttpContext context, ApiError code, string detail)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        var trace = context.Response.Headers.TraceParent;
        context.Response.Clear();
        context.Response.Headers.TraceParent = trace;
        AddVersionHeaders(context.Response);
        await ProblemResponseWriter.WriteAsync(context, code, detail);
    }

    private static string GetDetailForStatus(HttpContext context) => context.Response.StatusCode switch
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
