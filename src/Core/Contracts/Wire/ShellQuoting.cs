using System.Buffers;
using System.Collections.Frozen;

namespace Cavra.Actors.Wire;

/// <summary>
/// Quotes words for a POSIX shell. The console's <c>commandLine</c> produces the same text; both are tested against <c>command-lines.json</c>.
/// </summary>
public static class ShellQuoting
{
    private static readonly SearchValues<char> SafeCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-");

    private static readonly FrozenSet<string> ReservedWords = FrozenSet.ToFrozenSet(
        ["case", "coproc", "do", "done", "elif", "else", "esac", "fi", "for", "function", "if", "in", "select", "then", "time", "until", "while"],
        StringComparer.Ordinal);

    /// <summary>Formats an argument vector as a command line that a shell parses back into the same words.</summary>
    public static string FormatCommand(IEnumerable<string> argv) =>
        string.Join(' ', argv.Select((word, index) => index == 0 && IsSyntaxAsFirstWord(word) ? QuoteAlways(word) : Quote(word)));

    /// <summary>Quotes an argument if it is empty or contains a character that a shell could interpret.</summary>
    public static string Quote(string word) => word.Length > 0 && !word.AsSpan().ContainsAnyExcept(SafeCharacters) ? word : QuoteAlways(word);

    /// <summary>Encloses a word in single quotes. Digests and SSH certificates cover this text, so it must not change.</summary>
    public static string QuoteAlways(string word) => $"'{EscapeSingleQuotes(word)}'";

    /// <summary>Escapes text that is already inside single quotes.</summary>
    public static string EscapeSingleQuotes(string text) => text.Replace("'", "'\\''", StringComparison.Ordinal);

    private static bool IsSyntaxAsFirstWord(string word) => word.Contains('=', StringComparison.Ordinal) || ReservedWords.Contains(word);
}
