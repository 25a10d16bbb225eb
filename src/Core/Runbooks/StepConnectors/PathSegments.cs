namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Finds <c>.</c> and <c>..</c> among the segments of an address' path. Clients, proxies and servers take them for folders, and so reach another
/// resource than the one that was written and approved.
/// </summary>
public static class PathSegments
{
    // Nobody encodes more often; beyond that a segment counts as one that leaves its place.
    private const int MostDecodings = 6;

    // What old decoders make of bytes that are no UTF-8, and of letters that only look like these.
    private static readonly (string Written, string Read)[] Variants =
    [
        ("%c0%ae", "."), ("%e0%80%ae", "."), ("%c0%af", "/"), ("%e0%80%af", "/"), ("%c1%9c", "\\"),
        ("\uFF0E", "."), ("\u2024", "."), ("\uFE52", "."), ("\u2025", ".."), ("\uFF0F", "/"), ("\uFF3C", "\\"),
    ];

    /// <summary>The first segment that somebody on the way takes for another folder; null without one.</summary>
    /// <param name="address">An address with its scheme.</param>
    public static string? Dots(string address)
    {
        var path = Path(address);
        return path < 0 ? null : address[path..].Split('?', '#')[0].Split('/', '\\').FirstOrDefault(AreDots);
    }

    /// <summary>Where the path of an address begins; -1 without one.</summary>
    internal static int Path(string address)
    {
        var host = address.IndexOf("://", StringComparison.Ordinal);
        var end = host < 0 ? -1 : address.AsSpan(host + 3).IndexOfAny("/\\?#");
        return end < 0 || address[host + 3 + end] is '?' or '#' ? -1 : host + 3 + end;
    }

    /// <summary>Whether a segment is, or holds once it is decoded, one of the two.</summary>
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

    /// <summary>Some servers drop what stands behind a semicolon, and blanks and control characters, before they look.</summary>
    private static bool IsOne(string part) => string.Concat(part.Split(';')[0].Where(c => c > ' ')) is "." or "..";
}
