using System.Net;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Checks whether a sign-in request comes from the console's own origin.</summary>
internal static class ConsoleOriginChecker
{
    /// <summary>Returns whether the browser reached the console over TLS, either directly or through a proxy that terminates TLS.</summary>
    public static bool IsHttps(HttpContext context) =>
        context.Request.IsHttps || string.Equals(context.Request.Headers["X-Forwarded-Proto"], "https", StringComparison.OrdinalIgnoreCase);

    /// <summary>Sets the request's scheme to the one that the browser used, because URLs and cookie attributes are derived from it.</summary>
    public static void RestoreForwardedScheme(HttpContext context)
    {
        if (IsHttps(context)) context.Request.Scheme = "https";
    }

    /// <summary>
    /// Returns false if a page from another origin sent the request. Checks <c>Sec-Fetch-Site</c>, or <c>Origin</c> for older browsers.
    /// Clients that send neither header are not browsers and have no cookies that another site could abuse.
    /// </summary>
    public static bool IsSameOrigin(HttpRequest request, ApiSettings settings)
    {
        var site = request.Headers["Sec-Fetch-Site"];
        if (site.Count > 0) return site == "same-origin";
        var origin = request.Headers.Origin;
        return origin.Count == 0 || (Uri.TryCreate(origin.ToString(), UriKind.Absolute, out var uri) && settings.IsOwnOrigin(uri, request.Host));
    }

    /// <summary>
    /// Returns whether the request's host name is <c>localhost</c> or a loopback address. This prevents DNS rebinding, where a foreign name
    /// resolves to loopback and passes the browser's same-origin check.
    /// </summary>
    public static bool HasLoopbackHostName(HttpRequest request)
    {
        var host = request.Host.Host.Trim('[', ']');
        return host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
    }
}
