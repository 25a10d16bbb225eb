namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// Recognizes ordinary words that follow a keyword in a message, such as <c>token: expired</c> or <c>passwd: user 'x' does not exist</c>.
/// The word lists are deliberately short so that possible secrets stay masked.
/// </summary>
internal static class MessageWords
{
    /// <summary>The length of the longest listed word, including trailing punctuation.</summary>
    internal const int Longest = 16;

    private const int MostSpace = 8;

    private static readonly HashSet<string> Alone = Of(
        "incorrect invalid expired missing required unknown unchanged denied rejected revoked wrong empty null none nil undefined true false mismatch");

    /// <summary>Words that indicate a message only when more words follow them.</summary>
    private static readonly HashSet<string> Begun = Of(
        "not no is are was has have must cannot can could should does did may will unable failed error permission unrecognized unexpected");

    /// <summary>Words that start the messages of the <c>passwd</c> program.</summary>
    private static readonly HashSet<string> OfPasswd = Of("user command line password all you authentication expiry unlocking");

    /// <summary>Words that follow an option name in a message, as in <c>--token is required</c>.</summary>
    private static readonly HashSet<string> OfOption = Of("is are was has must cannot can requires needs expects not or and");

    private static readonly string[] Programs = ["ht", "ch", "g", "k", "smb", "vnc", "yp", "ldap", "mk", "/"];

    /// <summary>Returns whether an incomplete value could still turn out to be a message word.</summary>
    internal static bool MayBecome(ReadOnlySpan<byte> before, ReadOnlySpan<byte> value) =>
        value.Length <= Longest && IsLetter(value[0]) && (IsLetter(value[^1]) || IsStop(value[^1])) && Place(before) != 0;

    /// <summary>Returns whether a value is an ordinary word in a message rather than a secret.</summary>
    /// <param name="before">The text before the value.</param>
    /// <param name="value">The complete value.</param>
    /// <param name="next">The byte that ended the value.</param>
    internal static bool Has(ReadOnlySpan<byte> before, ReadOnlySpan<byte> value, byte next)
    {
        var place = Place(before);
        if (place == 0 || value.Length > Longest) return false;
        var isFollowed = next == ' ';
        var word = Encoding.UTF8.GetString(IsStop(value[^1]) ? value[..^1] : value);
        if (place != ':') return isFollowed && OfOption.Contains(word);
        if (Alone.Contains(word)) return true;
        if (!isFollowed) return false;
        if (Begun.Contains(word)) return true;
        var named = before[..before.LastIndexOf((byte)':')];
        if (!named.EndsWith("passwd"u8)) return false;
        var prefix = Encoding.UTF8.GetString(named[..^"passwd".Length]);
        return OfPasswd.Contains(word) || (word.All(char.IsLetter) && Programs.Any(p => IsWhole(prefix, p)));
    }

    /// <summary>
    /// Returns the colon or the last letter of an option name that precedes the whitespace before the value. Returns 0 for an assignment.
    /// </summary>
    private static byte Place(ReadOnlySpan<byte> before)
    {
        var spaces = 0;
        while (spaces < before.Length && spaces < MostSpace && before[^(spaces + 1)] is (byte)' ' or (byte)'\t') spaces++;
        if (spaces == 0 || spaces == before.Length) return 0;
        var last = before[^(spaces + 1)];
        return last == ':' || IsLetter(last) ? last : (byte)0;
    }

    private static bool IsWhole(string text, string end) =>
        text.EndsWith(end, StringComparison.Ordinal)
        && (end == "/" || text.Length == end.Length || !char.IsAsciiLetterOrDigit(text[^(end.Length + 1)]));

    private static bool IsLetter(byte b) => char.IsAsciiLetter((char)b) || b >= 0x80;

    private static bool IsStop(byte b) => ".,;!)}]"u8.Contains(b);

    private static HashSet<string> Of(string words) => new(words.Split(' '), StringComparer.OrdinalIgnoreCase);
}
