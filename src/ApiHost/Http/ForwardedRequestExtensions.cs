using Cavra.Actors.ApiHost.Hosting;
using Microsoft.AspNetCore.HttpOverrides;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Restores the request details that a reverse proxy changes, before other middleware reads them.</summary>
internal static class ForwardedRequestExtensions
{
    /// <summary>
    /// Reads the client's IP address and scheme from <c>X-Forwarded-For</c> and <c>X-Forwarded-Proto</c>. Only configured proxies are
    /// trusted, because any other sender could forge an address or make a plaintext connection appear encrypted. The headers are ignored on
    /// the worker port, which has no proxy.
    /// </summary>
    public static void UseForwardedRequests(this WebApplication app, ApiSettings settings)
    {
        app.Use(RewriteHeadToGetAsync);
        UseTrustedProxies(app, settings);
        UsePublicPathBase(app, settings);
    }

    private static void UseTrustedProxies(WebApplication app, ApiSettings settings)
    {
        if (settings.TrustedProxies.IsEmpty) return;
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedPrefix,
            ForwardLimit = null,
        };
        // Clear the defaults, because ASP.NET Core trusts loopback proxies.
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in settings.TrustedProxies) options.KnownIPNetworks.Add(network);
        app.UseWhen(context => !WorkerPortListener.IsWorkerPortRequest(context), branch => branch.UseForwardedHeaders(options));
    }

    /// <summary>
    /// Supports hosting under a base path, such as <c>https://tools.example/cavra</c>. Routes do not see the base path, but URLs and cookie
    /// paths in responses start with it. The proxy can either forward or strip the base path.
    /// </summary>
    private static void UsePublicPathBase(WebApplication app, ApiSettings settings)
    {
        if (settings.PublicPath is not { Length: > 0 } path)
            return;
        var authority = new Uri(settings.PublicUrl!).Authority;
        app.Use((context, next) =>
        {
            var request = context.Request;
            if (request.Path.StartsWithSegments(path, StringComparison.Ordinal, out var remainingPath))
            {
                request.PathBase = path;
                request.Path = remainingPath;
            }
            else if (!request.PathBase.HasValue && string.Equals(request.Host.Value, authority, StringComparison.OrdinalIgnoreCase))
            {
                request.PathBase = path;
            }

            if (request.PathBase.HasValue) context.Response.OnStarting(AddPathBaseToLocationHeaderAsync, context);
            return next(context);
        });
    }

    private static Task AddPathBaseToLocationHeaderAsync(object state)
    {
        var (headers, pathBase) = (((HttpContext)state).Response.Headers, ((HttpContext)state).Request.PathBase);
        var location = headers.Location.ToString();
        // Skip locations that already start with the base path.
        if (location.StartsWith('/') && !location.StartsWith(pathBase + "/", StringComparison.Ordinal)) headers.Location = pathBase + location;
        return Task.CompletedTask;
    }

    /// <summary>Handles HEAD requests as GET, because load balancers and monitors use HEAD. Kestrel omits the response body.</summary>
    private static Task RewriteHeadToGetAsync(HttpContext context, RequestDelegate next)
    {
        if (HttpMethods.IsHead(context.Request.Method)) context.Request.Method = HttpMethods.Get;
        return next(context);
    }
}
