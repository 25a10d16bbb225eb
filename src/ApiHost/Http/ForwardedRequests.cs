using Cavra.Actors.ApiHost.Hosting;
using Microsoft.AspNetCore.HttpOverrides;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>What a proxy changes about a request, put back before anything looks at it.</summary>
internal static class ForwardedRequests
{
    /// <summary>
    /// Takes the client's address and scheme from <c>X-Forwarded-For</c> and <c>X-Forwarded-Proto</c>, of configured proxies only: anybody else who
    /// sends them could forge an address, or pass a clear connection off as encrypted. Workers come to their own port without a proxy.
    /// </summary>
    public static void UseForwardedRequests(this WebApplication app, ApiSettings settings)
    {
        app.Use(AnswerHead);
        UseTrustedProxies(app, settings);
        UsePublicPath(app, settings);
    }

    private static void UseTrustedProxies(WebApplication app, ApiSettings settings)
    {
        if (settings.TrustedProxies.IsEmpty) return;
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedPrefix,
            ForwardLimit = null,
        };
        // The framework trusts loopback unless told otherwise.
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in settings.TrustedProxies) options.KnownIPNetworks.Add(network);
        app.UseWhen(context => !AgentPort.Is(context), branch => branch.UseForwardedHeaders(options));
    }

    /// <summary>
    /// Below a path of a server that others share, such as <c>https://tools.example/cavra</c>: no route knows of it, and each address and cookie
    /// that an answer names begins with it. A proxy may pass the path on, or take it off.
    /// </summary>
    private static void UsePublicPath(WebApplication app, ApiSettings settings)
    {
        if (settings.PublicPath is not { Length: > 0 } path) return;
        var authority = new Uri(settings.PublicUrl!).Authority;
        app.Use((context, next) =>
        {
            var request = context.Request;
            if (request.Path.StartsWithSegments(path, StringComparison.Ordinal, out var rest))
            {
                request.PathBase = path;
                request.Path = rest;
            }
            else if (!request.PathBase.HasValue && string.Equals(request.Host.Value, authority, StringComparison.OrdinalIgnoreCase))
            {
                request.PathBase = path;
            }

            if (request.PathBase.HasValue) context.Response.OnStarting(AddPath, context);
            return next(context);
        });
    }

    private static Task AddPath(object state)
    {
        var (headers, path) = (((HttpContext)state).Response.Headers, ((HttpContext)state).Request.PathBase);
        var location = headers.Location.ToString();
        // A location that has the base path already stays as it is.
        if (location.StartsWith('/') && !location.StartsWith(path + "/", StringComparison.Ordinal)) headers.Location = path + location;
        return Task.CompletedTask;
    }

    /// <summary>HEAD is GET without the body, which the server leaves out by itself. Load balancers and monitors ask so.</summary>
    private static Task AnswerHead(HttpContext context, RequestDelegate next)
    {
        if (HttpMethods.IsHead(context.Request.Method)) context.Request.Method = HttpMethods.Get;
        return next(context);
    }
}
