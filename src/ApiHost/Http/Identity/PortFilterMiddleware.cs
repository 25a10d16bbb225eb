using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Responds with 404 if no endpoint matches. Worker endpoints exist only on the worker port, and all others only on the API port.</summary>
internal sealed class PortFilterMiddleware(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context) =>
        context.GetEndpoint() is null || IsWorkerPath(context.Request.Path) != WorkerPortListener.IsWorkerPortRequest(context)
            || IsMisusedJoinToken(context)
            ? ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "No endpoint exists at this URL.")
            : next(context);

    // The handshake also accepts join tokens, which identify no worker and are valid for one endpoint only.
    private static bool IsMisusedJoinToken(HttpContext context) =>
        WorkerPortListener.IsWorkerPortRequest(context) && context.Request.Path.Value != WorkerCertificateClient.JoinPath
        && WorkerCertificateSubject.FromCertificate(context.Connection.ClientCertificate!) is null;

    private static bool IsWorkerPath(PathString path) =>
        path.StartsWithSegments("/api/v1/agent", StringComparison.Ordinal) || path.StartsWithSegments("/ws/agents", StringComparison.Ordinal);
}
