namespace Cavra.Actors.ApiHost.Http;

internal sealed partial class ProblemDetailsMiddleware
{
    [LoggerMessage(5001, LogLevel.Error, "{Method} {Path} failed, trace {TraceId}")]
    private partial void LogRequestFailed(Exception e, string method, PathString path, string traceId);

    [LoggerMessage(5002, LogLevel.Warning, "{Method} {Path} returned 503: {Error} {Reason}")]
    private partial void LogServiceUnavailable(string method, PathString path, string error, string reason);
}
