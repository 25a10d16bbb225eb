using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Gives every handler the exact name that the client sent. Kestrel decodes all of a path except <c>%2F</c>, so the names <c>a/b</c> and
/// <c>a%2Fb</c> would otherwise arrive as the same route value.
/// </summary>
internal static class RouteValueDecoder
{
    /// <summary>Middleware that must follow routing, and precede everything that reads a route value.</summary>
    public static Task DecodeAsync(HttpContext context, RequestDelegate next)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!target.Contains("%2F", StringComparison.OrdinalIgnoreCase)) return next(context);

        // A base path can precede the route, so a segment is found by its value instead of its position.
        var segments = target.Split('?')[0].Split('/');
        var values = context.Request.RouteValues;
        foreach (var (key, value) in values.ToArray())
        {
            if (Array.FindLast(segments, segment => PathString.FromUriComponent("/" + segment).Value == $"/{value}") is { } sent)
                values[key] = Uri.UnescapeDataString(sent);
        }

        return next(context);
    }
}
