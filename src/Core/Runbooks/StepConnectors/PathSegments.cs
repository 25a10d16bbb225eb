namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Detects <c>.</c> and <c>..</c> segments in a URL path. Clients, proxies and servers resolve them, so the request would reach a different
/// resource from the one that was approved.
/// </summary>
public static class PathSegments
{
    // The maximum number of percent-decoding passes. A segment that is encoded more often is treated as a dot segment.
    private const int MostDecodings = 6;

    // Overlong UTF-8 sequences and Unicode lookalikes that some decoders convert to dots or slashes.
    private static readonly (string Written, string Read)[] Variants =
    [
        ("%c0%ae", "."), ("%e0%80%ae", "."), ("%c0%af", "/"), ("%e0%80%af", "/"), ("%c1%9c", "\\"),
        ("\uFF0E", "."), ("\u2024", "."), ("\uFE52", "."), ("\u2025", ".."), ("\uFF0F", "/"), ("\uFF3C", "\\"),
    ];

    /// <summary>Returns the first path segment that a client, proxy or server could interpret as <c>.</c> or <c>..</c>, or null.</summary>
    /// <param name="address">An absolute URL, including its scheme.</param>
    public static string? Dots(string address)
    {
        var path = Path(address);
        return path < 0 ? null : address[path..].Split('?', '#')[0].Split('/', '\\').FirstOrDefault(AreDots);
    }

    /// <summary>Returns the index at which the URL's path starts, or -1 if it has no path.</summary>
    internal static int Path(string address)
    {
        var host = address.IndexOf("://", StringComparison.Ordinal);
        var end = host < 0 ? -1 : address.AsSpan(host + 3).IndexOfAny("/\\?#");
        return end < 0 || address[host + 3 + end] is '?' or '#' ? -1 : host + 3 + end;
    }

    /// <summary>Returns whether the segment is <c>.</c> or <c>..</c>, or contains such a segment after decoding.</summary>
    private static bool AreDots(string segment)
    {
        var text = segment;
        for (var i = 0; ; i++)
        {
            foreach (var (written, read) in Variants)
                text = text.Replace(written, read, StringComparison.OrdinalIgnoreCase);
            if (Array.Exists(text.Split('/', '\\'), IsOne))
                return true;
            var decoded = Uri.UnescapeDataString(text);
            if (decoded == text)
                return false;
            if (i == MostDecodings)
                return true;
            text = decoded;
        }
    }

    /// <summary>
    /// Returns whether the text is <c>.</c> or <c>..</c> after removing path parameters (<c>;...</c>), spaces and control characters, as
    /// some servers do.
    /// </summary>
    private static bool IsOne(string part) => string.Concat(part.Split(';')[0].Where(c => c > ' ')) is "." or "..";
}
