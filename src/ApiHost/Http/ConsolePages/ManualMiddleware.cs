using System.Collections.Frozen;
using System.IO.Compression;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// Serves the documentation site (<c>deploy/manual</c>) at <c>/docs/</c>, without authentication. Files are read for each request, because
/// the site is larger than the console and rarely used.
/// </summary>
/// <param name="publicPath">The path of the public URL, which a proxy may have stripped from the request. Empty if there is none.</param>
internal sealed class ManualMiddleware(RequestDelegate next, string folder, string publicPath)
{
    /// <summary>
    /// Allows only the site's own scripts and style sheets. Syntax highlighting needs <c>style</c> attributes, and the hash is that of the
    /// rule with which the theme switch suspends transitions.
    /// </summary>
    public const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self' 'sha256-skqujXORqzxt1aE0NNXxujEanPTX6raoqSscTV/Ww/Y='; " +
        "style-src-attr 'unsafe-inline'; img-src 'self' data:; font-src 'self'; connect-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    // The site is built with this in place of its path, which depends on the proxy in front of the server.
    private const string BasePlaceholder = "/__cavra_docs__/";

    private const string NotBuiltMessage =
        "The documentation site is not built yet. Its pages are in the repository's docs folder.\n" +
        "./cavra up builds the site in the minutes after it starts, with Node.js 20.19 or newer. Problems are in artifacts/manual.log.\n";

    private static readonly FrozenDictionary<string, string> ContentTypesByExtension = new Dictionary<string, string>
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".json"] = "application/json",
        [".txt"] = "text/plain; charset=utf-8",
        [".svg"] = "image/svg+xml",
        [".png"] = "image/png",
        [".woff2"] = "font/woff2",
    }.ToFrozenDictionary();

    /// <summary>The folder that the site is installed in, next to the server's assembly.</summary>
    public static string DefaultFolder => Path.Combine(AppContext.BaseDirectory, "docs");

    public Task InvokeAsync(HttpContext context)
    {
        var request = context.Request;
        if (!HttpMethods.IsGet(request.Method) || !request.Path.StartsWithSegments("/docs", StringComparison.Ordinal, out var rest)
            || WorkerPortListener.IsWorkerPortRequest(context))
            return next(context);
        if (!File.Exists(Path.Combine(folder, "index.html")))
            return ApiResponseWriter.WriteBytesAsync(
                context, StatusCodes.Status503ServiceUnavailable, ContentTypesByExtension[".txt"], Encoding.UTF8.GetBytes(NotBuiltMessage));
        if (rest.Value is null or "" or "/README.md")
            return RedirectAsync(context, "");

        var name = rest.Value == "/" ? "index.html" : rest.Value[1..];
        if (FileNameRegex.IsMatch(name) && File.Exists(Path.Combine(folder, name)))
        {
            // Messages and alerts cite pages by their path in the repository.
            if (name.EndsWith(".md", StringComparison.Ordinal))
                return RedirectAsync(context, Path.ChangeExtension(name, ".html"));
            if (ContentTypesByExtension.ContainsKey(Path.GetExtension(name)))
                return WriteFileAsync(context, StatusCodes.Status200OK, name);
        }

        return WriteFileAsync(context, StatusCodes.Status404NotFound, "404.html");
    }

    // The server also answers below the public path, so these links work without the proxy too.
    private string GetSitePath(HttpContext context)
    {
        var pathBase = context.Request.PathBase.HasValue ? context.Request.PathBase.Value : publicPath;
        // Escape each segment, because a proxy's prefix header ends up in HTML and scripts.
        return string.Concat(pathBase.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(s => "/" + Uri.EscapeDataString(s))) + "/docs/";
    }

    private Task RedirectAsync(HttpContext context, string page)
    {
        context.Response.Redirect(GetSitePath(context) + page);
        return Task.CompletedTask;
    }

    private async Task WriteFileAsync(HttpContext context, int status, string name)
    {
        var headers = context.Response.Headers;
        headers.CacheControl = name.StartsWith("assets/", StringComparison.Ordinal) ? "public, max-age=31536000, immutable" : "no-cache";
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.Vary = "Accept-Encoding";
        var contentType = ContentTypesByExtension[Path.GetExtension(name)];
        var content = await File.ReadAllBytesAsync(Path.Combine(folder, name), context.RequestAborted);
        if (contentType.StartsWith("text/", StringComparison.Ordinal))
        {
            var text = Encoding.UTF8.GetString(content).Replace(BasePlaceholder, GetSitePath(context), StringComparison.Ordinal);
            content = Encoding.UTF8.GetBytes(text);
            if (context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase))
            {
                headers.ContentEncoding = "gzip";
                content = Compress(content);
            }
        }

        await ApiResponseWriter.WriteBytesAsync(context, status, contentType, content);
    }

    private static byte[] Compress(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true)) gzip.Write(content);
        return compressed.ToArray();
    }

    // No segment starts with a dot, so a name cannot leave the folder.
    private static BoundedRegex FileNameRegex => field ??= new(@"^(?:[\w@-][\w.@-]{0,200}/){0,5}[\w@-][\w.@-]{0,200}\z");
}
