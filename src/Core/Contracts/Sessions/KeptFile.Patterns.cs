namespace Cavra.Actors.Sessions;

// Patterns in a step's `keep` field match like bash globs with `globstar`, except that brackets and braces are literal characters.
public sealed partial record KeptFile
{
    /// <summary>The path segment that matches any number of directories.</summary>
    public const string AnyDepth = "**";

    // A segment cannot be `.` or `..` and cannot contain characters that suggest shell syntax.
    private const string SegmentRegex = @"\.?[^./\\\x24`;|<>""][^/\\\x24`;|<>""]*";

    /// <summary>
    /// The regular expression for valid artifact patterns: a relative path with <c>*</c>, <c>?</c> and <c>**</c> as wildcards.
    /// </summary>
    public const string ValidPatternRegex = "^" + SegmentRegex + "(/" + SegmentRegex + ")*$";

    /// <summary>Returns true if the name contains a wildcard.</summary>
    public static bool ContainsWildcard(string name) => name.AsSpan().ContainsAny('*', '?');

    /// <summary>Splits a pattern into path segments. A trailing <c>**</c> is expanded to match every file below that directory.</summary>
    public static string[] SplitPattern(string pattern) => pattern.Split('/') is var parts && parts[^1] == AnyDepth ? [.. parts, "*"] : parts;

    /// <summary>Returns true if the pattern matches the file path. Wildcards do not match a leading dot.</summary>
    public static bool MatchesPattern(string pattern, string path)
    {
        var pathSegments = path.Split('/');
        // Element `i` is true if the pattern segments processed so far can match the first `i` path segments.
        var reached = new bool[pathSegments.Length + 1];
        reached[0] = true;
        foreach (var part in SplitPattern(pattern))
        {
            var next = part == AnyDepth ? reached : new bool[reached.Length];
            for (var i = 0; i < pathSegments.Length; i++)
                next[i + 1] |= reached[i] && MatchesSegment(part, pathSegments[i]);
            reached = next;
        }

        return reached[^1];
    }

    /// <summary>Returns true if one pattern segment matches one file or directory name.</summary>
    public static bool MatchesSegment(string segment, string name)
    {
        if (!ContainsWildcard(segment)) return segment == name;
        if (name.StartsWith('.') && !segment.StartsWith('.')) return false;
        // The framework's `?` wildcard matches one UTF-16 code unit, so reduce each surrogate pair to a single unit.
        return System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(
            RemoveHighSurrogates(segment), RemoveHighSurrogates(name), ignoreCase: false);
    }

    private static string RemoveHighSurrogates(string text) => string.Concat(text.Where(c => !char.IsHighSurrogate(c)));
}
