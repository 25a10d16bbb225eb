namespace Cavra.Actors.WorkerAgent.Connectors.Http;

/// <summary>Formats HTTP response headers as <c>Name: value</c> lines.</summary>
internal static class ResponseHeaderFormatter
{
    // Headers worth showing by default, such as those for pagination, retries and deprecation.
    private static readonly string[] NotableHeaders =
    [
        "Link", "Location", "ETag", "Retry-After", "Content-Range", "WWW-Authenticate", "Warning", "Deprecation", "Sunset",
        "X-Total-Count", "X-Next-Page",
    ];

    /// <summary>Formats only the headers that operators commonly need, including rate limit headers.</summary>
    internal static IEnumerable<string> FormatNotableHeaders(HttpResponseMessage response) => FormatHeaders(response, name =>
        NotableHeaders.Contains(name, StringComparer.OrdinalIgnoreCase) || name.Contains("RateLimit", StringComparison.OrdinalIgnoreCase));

    /// <summary>Formats all headers except cookies, which are credentials.</summary>
    internal static IEnumerable<string> FormatAllExceptCookies(HttpResponseMessage response) =>
        FormatHeaders(response, name => !name.StartsWith("Set-Cookie", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> FormatHeaders(HttpResponseMessage response, Func<string, bool> filter) =>
        from header in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
        where filter(header.Key)
        from value in header.Value
        select $"{header.Key}: {value}";
}
