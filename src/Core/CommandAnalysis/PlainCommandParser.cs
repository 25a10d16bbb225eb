namespace Cavra.Actors.CommandAnalysis;

/// <summary>Recognizes scripts that consist of one simple command. They need no shell, so they can run in every profile.</summary>
public static class PlainCommandParser
{
    private const string SafePunctuation = "_@%+=:,./-";

    // Shell builtins and keywords. Some also exist as programs, but those have no useful effect.
    private static readonly HashSet<string> ShellOnlyCommands = new(StringComparer.Ordinal)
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

    /// <summary>Returns the arguments of a script that is a single command without shell syntax; otherwise null.</summary>
    public static IReadOnlyList<string>? Parse(string script) =>
        SplitArguments(script) is { Count: > 0 and <= 256 } words && IsExternalProgram(words[0]) ? words : null;

    /// <summary>Splits text into words and removes quotes. Returns null if the text uses any other shell syntax.</summary>
    public static IReadOnlyList<string>? SplitArguments(string script)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (isInWord, quote) = (false, '\0');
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
                (isInWord, quote) = (true, c);
            }
            else if (c is ' ' or '\t')
            {
                if (isInWord) words.Add(word.ToString());
                word.Clear();
                isInWord = false;
            }
            else if (ReadTemplateAt(text, i) is { } template)
            {
                word.Append(template);
                i += template.Length - 1;
                isInWord = true;
            }
            else if (char.IsAsciiLetterOrDigit(c) || SafePunctuation.Contains(c, StringComparison.Ordinal))
            {
                word.Append(c);
                isInWord = true;
            }
            else
            {
                return null;
            }
        }

        if (isInWord) words.Add(word.ToString());
        return quote == '\0' ? words : null;
    }

    private static bool IsExternalProgram(string word) =>
        word.Length > 0
        && !word.Contains('=', StringComparison.Ordinal)
        && !word.Contains("{{", StringComparison.Ordinal)
        && !ShellOnlyCommands.Contains(word);

    private static string? ReadTemplateAt(string text, int index)
    {
        if (!text.AsSpan(index).StartsWith("{{inputs.") && !text.AsSpan(index).StartsWith("{{steps.")) return null;
        var end = text.IndexOf("}}", index, StringComparison.Ordinal);
        return end < 0 ? null : text[index..(end + 2)];
    }
}
