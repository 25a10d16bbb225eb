namespace Cavra.Actors.WorkerAgent.Connectors.Http;

/// <summary>Formats HTTP response headers as <c>Name: value</c> lines.</summary>
internal static class AnswerHeaders
{
    // Headers worth showing by default, such as those for pagination, retries and deprecation.
    private static readonly string[] Shown =
    [
        "Link", "Location", "ETag", "Retry-After", "Content-Range", "WWW-Authenticate", "Warning", "Deprecation", "Sunset",
        "X-Total-Count", "X-Next-Page",
    ];

    /// <summary>Formats only the headers that operators commonly need, including rate limit headers.</summary>
    internal static IEnumerable<string> Useful(HttpResponseMessage answer) => Lines(answer, name =>
        Shown.Contains(name, StringComparer.OrdinalIgnoreCase) || name.Contains("RateLimit", StringComparison.OrdinalIgnoreCase));

    /// <summary>Formats all headers except cookies, which are credentials.</summary>
    internal static IEnumerable<string> All(HttpResponseMessage answer) =>
        Lines(answer, name => !name.StartsWith("Set-Cookie", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> Lines(HttpResponseMessage answer, Func<string, bool> isWanted) =>
        from header in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated)
        where isWanted(header.Key)
        from value in header.Value
        select $"{header.Key}: {value}";
}
