using System.Text.RegularExpressions;

namespace Cavra.Actors.MessageChecks;

/// <summary>
/// Checks the values in a message without fixing its wording. A pattern such as <c>web-9 ... prod ... dev</c> matches a line that has these
/// parts as whole words, in this order and in any case. A null or empty pattern matches only itself.
/// </summary>
[ShouldlyMethods]
internal static class MessageAssertions
{
    public static void ShouldMention(this string? message, string? pattern)
    {
        if (!IsMatch(message, pattern)) throw CreateFailure([pattern], [message]);
    }

    /// <summary>Checks that there are exactly as many messages as patterns, and that each one matches its pattern.</summary>
    public static void ShouldMentionEach(this IEnumerable<string?> messages, params string?[] patterns)
    {
        var actual = messages.ToList();
        if (actual.Count != patterns.Length || !actual.Zip(patterns, IsMatch).All(isMatch => isMatch)) throw CreateFailure(patterns, actual);
    }

    public static void ShouldContainMention(this IEnumerable<string?> messages, string pattern)
    {
        var actual = messages.ToList();
        if (!actual.Exists(message => IsMatch(message, pattern))) throw CreateFailure([pattern], actual);
    }

    private static bool IsMatch(string? message, string? pattern)
    {
        if (string.IsNullOrEmpty(message) || string.IsNullOrEmpty(pattern)) return message == pattern;
        // Each part takes its first place in the line and keeps it, so a long line needs linear time and no timeout.
        var expression = "^" + string.Concat(pattern.Split(" ... ").Select(part => $"(?>.*?{ToWholeWords(part)})"));
        const RegexOptions Options = RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
        return Regex.IsMatch(message, expression, Options, Regex.InfiniteMatchTimeout);
    }

    private static string ToWholeWords(string part)
    {
        var start = char.IsAsciiLetterOrDigit(part[0]) ? "(?<![a-z0-9])" : "";
        var end = char.IsAsciiLetterOrDigit(part[^1]) ? "(?![a-z0-9])" : "";
        return start + Regex.Escape(part) + end;
    }

    private static ShouldAssertException CreateFailure(IEnumerable<string?> patterns, IEnumerable<string?> messages) =>
        new($"Expected a mention of\n{FormatLines(patterns)}but found\n{FormatLines(messages)}");

    private static string FormatLines(IEnumerable<string?> texts) => string.Concat(texts.Select(text => $"    {text ?? "null"}\n"));
}
