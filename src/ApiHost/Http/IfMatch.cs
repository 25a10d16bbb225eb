using Cavra.Actors.Wire;
using Microsoft.Extensions.Primitives;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Implements optimistic concurrency with <c>ETag</c> and <c>If-Match</c>. A request specifies the version that the client last read, and
/// is rejected if the resource has changed since. Responses that contain an <see cref="IVersioned"/> get an <c>ETag</c> automatically.
/// </summary>
internal static class IfMatch
{
    /// <summary>Enforces <c>If-Match</c> on every non-GET route that has an <c>{id}</c> parameter.</summary>
    /// <param name="current">Returns the stored version of the resource in the request path, or null if the resource does not exist.</param>
    public static void GuardVersions(this IEndpointConventionBuilder routes, Func<HttpContext, Task<long?>> current) => routes.Add(endpoint =>
    {
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = async context =>
        {
            if (await Holds(context, current)) await next(context);
        };
    });

    /// <summary>
    /// Returns the version that <c>If-Match</c> matched, or null if there was none. The write must check the version again, because the
    /// resource can change in the meantime.
    /// </summary>
    public static long? Version(HttpContext context) => context.Features.Get<Seen>()?.Version;

    public static string Tag(long version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    private static async Task<bool> Holds(HttpContext context, Func<HttpContext, Task<long?>> current)
    {
        var (asked, method) = (context.Request.Headers.IfMatch, context.Request.Method);
        if (asked.Count == 0 || HttpMethods.IsGet(method) || !context.Request.RouteValues.ContainsKey("id")) return true;
        var version = await current(context);
        // Let the endpoint report that the resource was not found.
        if (version is null && !HttpMethods.IsPut(method)) return true;
        if (Names(asked, version ?? 0))
        {
            context.Features.Set(new Seen(version ?? 0));
            return true;
        }

        await ProblemAnswer.Write(context, version is null
            ? Refusal.Of(ApiError.VersionConflict, "The resource does not exist yet. Omit If-Match to create it.")
            : Refusal.Of(ApiError.VersionConflict,
                $"The current version is {version}. Reload the resource and try again.").With("version", $"{version}"));
        return false;
    }

    // Accept weak ETags too, because a compressing proxy converts strong ETags to weak ones.
    private static bool Names(StringValues asked, long version) =>
        asked.SelectMany(line => line!.Split(',', StringSplitOptions.TrimEntries)).Any(tag =>
            tag == "*" ? version > 0 : (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag) == Tag(version));

    private sealed record Seen(long Version);
}
