namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds scripts that are one plain command: those need no shell and so run under every profile.</summary>
public static class PlainCommand
{
    private const string Plain = "_@%+=:,./-";

    // What only a shell knows. Some are programs as well, but do nothing useful there.
    private static readonly HashSet<string> ShellsOwn = new(StringComparer.Ordinal)
    {
        ".",
        ":",
        "alias",
        "bg",
        "case",
        "cd",
        "command",
        "declare",
        "eval",
        "exec",
        "exit",
        "export",
        "fg",
        "for",
        "function",
        "hash",
        "if",
        "jobs",
        "let",
        "local",
        "popd",
        "pushd",
        "read",
        "readonly",
        "return",
        "select",
        "set",
        "shift",
        "shopt",
        "source",
        "time",
        "times",
        "trap",
        "type",
        "typeset",
        "ulimit",
        "umask",
        "unalias",
        "unset",
        "until",
        "wait",
        "while",
    };

    /// <summary>The words of a script that is one command without any shell syntax, or null.</summary>
    public static IReadOnlyList<string>? Of(string script) =>
        Split(script) is { Count: > 0 and <= 256 } words && IsProgram(words[0]) ? words : null;

    /// <summary>The words of a text, without their quotes; null where a shell would do more than that.</summary>
    public static IReadOnlyList<string>? Split(string script)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (isOpen, quote) = (false, '\0');
        var text = script.Trim();
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (c is '\n' or '\0') return null;
            if (quote != '\0')
            {
                if (c == quote) quote = '\0';
                else if (quote == '"' && c is '$' or '`' or '\\') return null;
                else word.Append(c);
            }
            else if (c is '\'' or '"')
            {
                (isOpen, quote) = (true, c);
            }
            else if (c is ' ' or '\t')
            {
                if (isOpen) words.Add(word.ToString());
                word.Clear();
                isOpen = false;
            }
            else if (Template(text, i) is { } template)
            {
                word.Append(template);
                i += template.Length - 1;
                isOpen = true;
            }
            else if (char.IsAsciiLetterOrDigit(c) || Plain.Contains(c, StringComparison.Ordinal))
            {
                word.Append(c);
                isOpen = true;
            }
            else
            {
                return null;
            }
        }

        if (isOpen) words.Add(word.ToString());
        return quote == '\0' ? words : null;
    }

    private static bool IsProgram(string word) =>
        word.Length > 0
        && !word.Contains('=', StringComparison.Ordinal)
        && !word.Contains("{{", StringComparison.Ordinal)
        && !ShellsOwn.Contains(word);

    private static string? Template(string text, int at)
    {
        if (!text.AsSpan(at).StartsWith("{{inputs.") && !text.AsSpan(at).StartsWith("{{steps.")) return null;
        var end = text.IndexOf("}}", at, StringComparison.Ordinal);
        return end < 0 ? null : text[at..(end + 2)];
    }
}
