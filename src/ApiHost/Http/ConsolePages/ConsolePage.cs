using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// Serves the web console on the API port. The console is a single-page application, so every page URL returns the same document. Other
/// requests pass to the next middleware.
/// </summary>
internal sealed class ConsolePage(RequestDelegate next, ConsoleFiles files)
{
    /// <summary>
    /// Restricts scripts, resources and connections to this origin, and forbids framing. Trusted Types is required with no policy allowed,
    /// so scripts cannot create markup from strings.
    /// </summary>
    public const string SecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; manifest-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private const string NotBuilt =
        "The console is not built. The API works without it.\nTo build it, install Node.js 20.19 or newer and start again with ./cavra up.\n";

    // The first path segment of each console page (src/Console/src/routes.tsx).
    private static readonly FrozenSet<string> Pages = new[]
    {
        "",
        "executions",
        "investigations",
        "approvals",
        "workers",
        "runbooks",
        "hosts",
        "schedules",
        "hooks",
        "sources",
        "accounts",
        "agents",
        "people",
        "policy",
        "break-glass",
        "settings",
        "operations",
        "audit",
        "assurance",
    }.ToFrozenSet(StringComparer.Ordinal);

    public Task Invoke(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (!HttpMethods.IsGet(context.Request.Method) || AgentPort.Is(context) || path.StartsWith("/api/", StringComparison.Ordinal))
            return next(context);
        if (path.Length == 0)
        {
            // Redirect to add the trailing slash to the base path. Without it, the page's relative asset links would resolve one level too
            // high.
            context.Response.Redirect("/" + context.Request.QueryString);
            return Task.CompletedTask;
        }

        if (path.StartsWith("/assets/", StringComparison.Ordinal) && files.Find(path[1..]) is { } file)
            return Send(context, file);
        if (!Pages.Contains(FirstPart(path)))
            return next(context);
        if (files.Page(path.Count('/') - 1) is { } index)
            return Send(context, index);
        return Answer.Bytes(
            context,
            StatusCodes.Status503ServiceUnavailable,
            "text/plain; charset=utf-8",
            System.Text.Encoding.UTF8.GetBytes(NotBuilt)
        );
    }

    private static string FirstPart(string path)
    {
        var end = path.IndexOf('/', 1);
        return end < 0 ? path[1..] : path[1..end];
    }

    private static Task Send(HttpContext context, ConsoleFile file)
    {
        var headers = context.Response.Headers;
        headers.CacheControl = file.IsHashed ? "public, max-age=31536000, immutable" : "no-cache";
        headers.ContentSecurityPolicy = SecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Permissions-Policy"] = "camera=(), geolocation=(), microphone=()";
        headers.Vary = "Accept-Encoding";
        var packed = context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase);
        if (packed) headers.ContentEncoding = "gzip";
        return Answer.Bytes(context, StatusCodes.Status200OK, file.Type, packed ? file.Gzip : file.Content);
    }
}
