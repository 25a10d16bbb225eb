using Cavra.Actors.Wire;
using Microsoft.Extensions.Primitives;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Implements optimistic concurrency with <c>ETag</c> and <c>If-Match</c>. A request specifies the version that the client last read, and
/// is rejected if the resource has changed since. Responses that contain an <see cref="IVersioned"/> get an <c>ETag</c> automatically.
/// </summary>
internal static class IfMatchPrecondition
{
    /// <summary>Enforces <c>If-Match</c> on every non-GET route that has an <c>{id}</c> parameter.</summary>
    /// <param name="getVersion">Returns the stored version of the resource in the request path, or null if the resource does not exist.</param>
    public static void EnforceIfMatch(this IEndpointConventionBuilder routes, Func<HttpContext, Task<long?>> getVersion) => routes.Add(endpoint =>
    {
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = async context =>
        {
            if (await ValidateOrWriteProblemAsync(context, getVersion)) await next(context);
        };
    });

    /// <summary>
    /// Returns the version that <c>If-Match</c> matched, or null if there was none. The write must check the version again, because the
    /// resource can change in the meantime.
    /// </summary>
    public static long? GetExpectedVersion(HttpContext context) => context.Features.Get<ExpectedVersionFeature>()?.Version;

    public static string FormatETag(long version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    private static async Task<bool> ValidateOrWriteProblemAsync(HttpContext context, Func<HttpContext, Task<long?>> getVersion)
    {
        var (ifMatch, method) = (context.Request.Headers.IfMatch, context.Request.Method);
        if (ifMatch.Count == 0 || HttpMethods.IsGet(method) || !context.Request.RouteValues.ContainsKey("id")) return true;
        var version = await getVersion(context);
        // Let the endpoint report that the resource was not found.
        if (version is null && !HttpMethods.IsPut(method)) return true;
        if (MatchesVersion(ifMatch, version ?? 0))
        {
            context.Features.Set(new ExpectedVersionFeature(version ?? 0));
            return true;
        }

        await ProblemResponseWriter.WriteAsync(context, version is null
            ? Refusal.Create(ApiError.VersionConflict, "The resource does not exist yet. Omit If-Match to create it.")
            : Refusal.Create(ApiError.VersionConflict,
                $"The current version is {version}. Reload the resource and try again.").WithExtra("version", $"{version}"));
        return false;
    }

    // Accept weak ETags too, because a compressing proxy converts strong ETags to weak ones.
    private static bool MatchesVersion(StringValues ifMatch, long version) =>
        ifMatch.SelectMany(line => line!.Split(',', StringSplitOptions.TrimEntries)).Any(tag =>
            tag == "*" ? version > 0 : (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag) == FormatETag(version));

    private sealed record ExpectedVersionFeature(long Version);
}
