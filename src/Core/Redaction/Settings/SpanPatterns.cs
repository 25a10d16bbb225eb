using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>Supports the regular expressions in this folder. They need no timeout, because <see cref="LineScanner"/> bounds their input.</summary>
internal static class SpanPatterns
{
    internal const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant;

    /// <summary>Returns the index after the first match, or 0.</summary>
    internal static int FindEnd(this Regex regex, ReadOnlySpan<char> text)
    {
        var matches = regex.EnumerateMatches(text);
        return matches.MoveNext() ? matches.Current.Index + matches.Current.Length : 0;
    }
}
