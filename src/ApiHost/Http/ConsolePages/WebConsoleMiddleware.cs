using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// Serves the web console on the API port. The console is a single-page application, so every page URL returns the same document. Other
/// requests pass to the next middleware.
/// </summary>
internal sealed class WebConsoleMiddleware(RequestDelegate next, ConsoleAssetStore files)
{
    /// <summary>
    /// Restricts scripts, resources and connections to this origin, and forbids framing. Trusted Types is required with no policy allowed,
    /// so scripts cannot create markup from strings.
    /// </summary>
    public const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; font-src 'self'; connect-src 'self'; manifest-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private const string NotBuiltMessage =
        "The console is not built. The API works without it.\nTo build the console, install Node.js 20.19 or newer and run ./cavra up again.\n";

    // The first path segment of each console page (src/Console/src/routes.tsx).
    private static readonly FrozenSet<string> PageRootSegments = new[]
    {
        "",
        "executions",
        "investigations",
        "tickets",
        "approvals",
        "workers",
        "runbooks",
        "hosts",
        "clusters", "databases", "clouds",
        "credentials",
        "notifications",
        "on-call",
        "retention",
        "schedules",
        "hooks",
        "sources",
        "accounts",
        "agents",
        "people",
        "policy",
        "access",
        "break-glass",
        "settings",
        "operations",
        "audit",
        "assurance",
    }.ToFrozenSet(StringComparer.Ordinal);

    public Task InvokeAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (!HttpMethods.IsGet(context.Request.Method) || WorkerPortListener.IsWorkerPortRequest(context)
            || path.StartsWith("/api/", StringComparison.Ordinal))
            return next(context);
        if (path.Length == 0)
        {
            // Redirect to add the trailing slash to the base path. Without it, the page's relative asset links would resolve one level too
            // high.
            context.Response.Redirect("/" + context.Request.QueryString);
            return Task.CompletedTask;
        }

        if (path.StartsWith("/assets/", StringComparison.Ordinal) && files.FindByPath(path[1..]) is { } file)
            return WriteAssetResponseAsync(context, file);
        if (!PageRootSegments.Contains(GetFirstPathSegment(path)))
            return next(context);
        if (files.GetIndexPage(path.Count('/') - 1) is { } index)
            return WriteAssetResponseAsync(context, index);
        return ApiResponseWriter.WriteBytesAsync(
            context,
            StatusCodes.Status503ServiceUnavailable,
            "text/plain; charset=utf-8",
            System.Text.Encoding.UTF8.GetBytes(NotBuiltMessage)
        );
    }

    private static string GetFirstPathSegment(string path)
    {
        var end = path.IndexOf('/', 1);
        return end < 0 ? path[1..] : path[1..end];
    }

    private static Task WriteAssetResponseAsync(HttpContext context, ConsoleAsset file)
    {
        var headers = context.Response.Headers;
        headers.CacheControl = file.HasHashedName ? "public, max-age=31536000, immutable" : "no-cache";
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Permissions-Policy"] = "camera=(), geolocation=(), microphone=()";
        headers.Vary = "Accept-Encoding";
        var acceptsGzip = context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase);
        if (acceptsGzip) headers.ContentEncoding = "gzip";
        return ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, file.ContentType, acceptsGzip ? file.GzipContent : file.Content);
    }
}
