using Cavra.Actors.Wire;
using Microsoft.Extensions.Primitives;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// <c>ETag</c> and <c>If-Match</c> of what has a version: a change names the version that its author has seen, and is refused when it is
/// another by now. Answers with an <see cref="IVersioned"/> bring the tag by themselves.
/// </summary>
internal static class IfMatch
{
    /// <summary>Guards every change that routes with <c>{id}</c> make.</summary>
    /// <param name="current">The stored version of what a request's path names; null for none.</param>
    public static void GuardVersions(this IEndpointConventionBuilder routes, Func<HttpContext, Task<long?>> current) => routes.Add(endpoint =>
    {
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = async context =>
        {
            if (await Holds(context, current)) await next(context);
        };
    });

    /// <summary>The version that If-Match named, for the change itself, which may be a moment later; null when there was none.</summary>
    public static long? Version(HttpContext context) => context.Features.Get<Seen>()?.Version;

    /// <summary>The tag of a version.</summary>
    public static string Tag(long version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    private static async Task<bool> Holds(HttpContext context, Func<HttpContext, Task<long?>> current)
    {
        var (asked, method) = (context.Request.Headers.IfMatch, context.Request.Method);
        if (asked.Count == 0 || HttpMethods.IsGet(method) || !context.Request.RouteValues.ContainsKey("id")) return true;
        var version = await current(context);
        // The route says that there is no such thing.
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

    // A proxy that compresses makes a tag a weak one.
    private static bool Names(StringValues asked, long version) =>
        asked.SelectMany(line => line!.Split(',', StringSplitOptions.TrimEntries)).Any(tag =>
            tag == "*" ? version > 0 : (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag) == Tag(version));

    private sealed record Seen(long Version);
}
