using System.Net;
using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Whether a sign-in request comes from the console's own page.</summary>
internal static class ConsoleOrigin
{
    /// <summary>Whether people reach the console over TLS: this host speaks HTTP, a proxy before it may not.</summary>
    public static bool IsHttps(HttpContext context) =>
        context.Request.IsHttps || string.Equals(context.Request.Headers["X-Forwarded-Proto"], "https", StringComparison.OrdinalIgnoreCase);

    /// <summary>Gives a request the scheme that people use: addresses and cookies are made from it.</summary>
    public static void Restore(HttpContext context)
    {
        if (IsHttps(context)) context.Request.Scheme = "https";
    }

    /// <summary>
    /// Whether no other site's page sent it. Browsers say so themselves (<c>Sec-Fetch-Site</c>), older ones by <c>Origin</c>; what is no browser has
    /// no cookies that somebody else could use.
    /// </summary>
    public static bool IsOwn(HttpRequest request, ApiSettings settings)
    {
        var site = request.Headers["Sec-Fetch-Site"];
        if (site.Count > 0) return site == "same-origin";
        var origin = request.Headers.Origin;
        return origin.Count == 0 || (Uri.TryCreate(origin.ToString(), UriKind.Absolute, out var uri) && settings.IsOwnOrigin(uri, request.Host));
    }

    /// <summary>
    /// Whether the address bar names this machine. A foreign name that was made to resolve to loopback (DNS rebinding) is the page's own origin for
    /// the browser, so the name itself is looked at.
    /// </summary>
    public static bool IsLocalName(HttpRequest request)
    {
        var host = request.Host.Host.Trim('[', ']');
        return host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
    }
}
