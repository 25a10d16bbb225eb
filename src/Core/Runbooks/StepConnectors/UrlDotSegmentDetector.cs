namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Detects <c>.</c> and <c>..</c> segments in a URL path. Clients, proxies and servers resolve them, so the request would reach a different
/// resource from the one that was approved.
/// </summary>
public static class UrlDotSegmentDetector
{
    // The maximum number of percent-decoding passes. A segment that is encoded more often is treated as a dot segment.
    private const int MaxDecodingPasses = 6;

    // Overlong UTF-8 sequences and Unicode lookalikes that some decoders convert to dots or slashes.
    private static readonly (string Written, string Read)[] EquivalentEncodings =
    [
        ("%c0%ae", "."), ("%e0%80%ae", "."), ("%c0%af", "/"), ("%e0%80%af", "/"), ("%c1%9c", "\\"),
        ("\uFF0E", "."), ("\u2024", "."), ("\uFE52", "."), ("\u2025", ".."), ("\uFF0F", "/"), ("\uFF3C", "\\"),
    ];

    /// <summary>Returns the first path segment that a client, proxy or server could interpret as <c>.</c> or <c>..</c>, or null.</summary>
    /// <param name="url">An absolute URL, including its scheme.</param>
    public static string? FindDotSegment(string url)
    {
        var pathStart = FindPathStart(url);
        return pathStart < 0 ? null : url[pathStart..].Split('?', '#')[0].Split('/', '\\').FirstOrDefault(DecodesToDotSegment);
    }

    /// <summary>Returns the index at which the URL's path starts, or -1 if it has no path.</summary>
    internal static int FindPathStart(string url)
    {
        var schemeEnd = url.IndexOf("://", StringComparison.Ordinal);
        var end = schemeEnd < 0 ? -1 : url.AsSpan(schemeEnd + 3).IndexOfAny("/\\?#");
        return end < 0 || url[schemeEnd + 3 + end] is '?' or '#' ? -1 : schemeEnd + 3 + end;
    }

    /// <summary>Returns whether the segment is <c>.</c> or <c>..</c>, or contains such a segment after decoding.</summary>
    private static bool DecodesToDotSegment(string segment)
    {
        var text = segment;
        for (var i = 0; ; i++)
        {
            foreach (var (encoded, replacement) in EquivalentEncodings)
                text = text.Replace(encoded, replacement, StringComparison.OrdinalIgnoreCase);
            if (Array.Exists(text.Split('/', '\\'), IsDotSegment))
                return true;
            var decoded = Uri.UnescapeDataString(text);
            if (decoded == text)
                return false;
            if (i == MaxDecodingPasses)
                return true;
            text = decoded;
        }
    }

    /// <summary>
    /// Returns whether the text is <c>.</c> or <c>..</c> after removing path parameters (<c>;...</c>), spaces and control characters, as
    /// some servers do.
    /// </summary>
    private static bool IsDotSegment(string part) => string.Concat(part.Split(';')[0].Where(c => c > ' ')) is "." or "..";
}
