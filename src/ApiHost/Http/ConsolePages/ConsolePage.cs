using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// Serves the console on the API's port. Its pages are addresses without a file of their own: each gets the same document, and the script in it reads
/// the address. Everything else goes on to the routes.
/// </summary>
internal sealed class ConsolePage(RequestDelegate next, ConsoleFiles files)
{
    /// <summary>
    /// Only what this host served may run, load or be talked to; nobody may frame the page; no markup is ever made from text (Trusted Types without a
    /// policy).
    /// </summary>
    public const string SecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; manifest-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private const string NotBuilt =
        "The console is not built. The API works without it.\nTo build it, install Node.js 20.19 or newer and start again with ./cavra up.\n";

    // First part of each page's address (src/Console/src/routes.tsx).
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

    /// <summary>Answers for a page or a file of the console.</summary>
    public Task Invoke(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (!HttpMethods.IsGet(context.Request.Method) || AgentPort.Is(context) || path.StartsWith("/api/", StringComparison.Ordinal))
            return next(context);
        if (path.Length == 0)
        {
            // Below a path of a server: without its last slash the page would look for its files one folder above.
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
