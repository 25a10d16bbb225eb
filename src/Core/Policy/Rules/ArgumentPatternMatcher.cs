using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Matches the <c>arguments</c> of an allow list entry, which has one pattern for each argument. A pattern is literal text, optionally
/// followed by a wildcard.
/// </summary>
internal static class ArgumentPatternMatcher
{
    /// <summary>Matches the rest of one argument. On its own, it does not match an option.</summary>
    public const string AnyText = "*";

    /// <summary>Like <see cref="AnyText"/>, but also matches an unquoted expansion, which the shell may split into several arguments.</summary>
    public const string AnyExpansion = "$*";

    public static bool Matches(ImmutableArray<string> patterns, IReadOnlyList<ShellWord> arguments) =>
        patterns.Length == arguments.Count && patterns.Zip(arguments).All(pair => MatchesArgument(pair.First, pair.Second));

    /// <summary>Returns the text before a pattern's wildcard, or null if it has none.</summary>
    public static string? GetPrefix(string pattern) =>
        pattern.EndsWith(AnyExpansion, StringComparison.Ordinal) ? pattern[..^AnyExpansion.Length] : pattern.EndsWith('*') ? pattern[..^1] : null;

    /// <summary>Returns whether an argument has no variables or substitutions. A file name pattern or braces then stand for themselves.</summary>
    public static bool IsFixedText(ShellWord word) => !word.Dynamic || word.Source is { Expansions.Count: 0, HasPattern: true };

    /// <summary>Returns the text with which an argument certainly starts.</summary>
    public static string GetKnownStart(ShellWord word)
    {
        if (!word.Dynamic)
            return word.Text;
        var text = word.Source?.Expansions is [var first, ..] ? word.Text[..first.Offset] : word.Text;
        return word.Source?.HasPattern != false && text.AsSpan().IndexOfAny("*?[{~") is var index and >= 0 ? text[..index] : text;
    }

    private static bool MatchesArgument(string pattern, ShellWord word)
    {
        if (GetPrefix(pattern) is not { } prefix)
            return IsFixedText(word) && word.Text == pattern;
        var start = GetKnownStart(word);
        return (!word.Splits || pattern.EndsWith(AnyExpansion, StringComparison.Ordinal))
            && (prefix.Length > 0 ? start.StartsWith(prefix, StringComparison.Ordinal) : !start.StartsWith('-'));
    }
}
