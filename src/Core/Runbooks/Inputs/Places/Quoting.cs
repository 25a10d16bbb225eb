using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>The quoting rules: how a value is written inside code so that it stays data there.</summary>
internal static class Quoting
{
    /// <summary>The rule for a position in a text, or null where no value would stay data.</summary>
    public static Func<string, string>? Of(CodeLanguage language, string text, int position) => IsEscaped(text, position) ? null : language switch
    {
        CodeLanguage.Sql => SqlText.Quoting(text, position, backslashes: false),
        CodeLanguage.BackslashSql => SqlText.Quoting(text, position, backslashes: true),
        CodeLanguage.Jq => JqText.IsInString(text, position) ? JsonString : null,
        CodeLanguage.Sed => SedText.IsInReplacement(text, position) ? SedReplacement : null,
        _ => null,
    };

    public static Func<string, string>? OfShell(ScriptContext context, string text, int position) => IsEscaped(text, position) ? null : context switch
    {
        ScriptContext.Plain => ShellWordOf,
        ScriptContext.SingleQuoted => ShellQuoting.EscapeSingleQuotes,
        ScriptContext.DoubleQuoted => DoubleQuoted,
        _ => null,
    };

    /// <summary>A backslash or a dollar in front would join with the first character of what is written.</summary>
    private static bool IsEscaped(string text, int position) => position > 0 && text[position - 1] is '\\' or '$';

    /// <summary>Quotes a value as one shell word. An equals sign is quoted too, because the word may start a command.</summary>
    private static string ShellWordOf(string value) =>
        value.Contains('=', StringComparison.Ordinal) ? ShellQuoting.QuoteAlways(value) : ShellQuoting.Quote(value);

    private static string DoubleQuoted(string value) => Escape(value, c => c is '\\' or '"' or '$' or '`');

    /// <summary>GNU, BSD and busybox sed take any punctuation behind a backslash for itself.</summary>
    private static string SedReplacement(string value) =>
        Escape(value, c => c == '\n' || (c < 128 && !char.IsLetterOrDigit(c) && c is > ' ' and not ('_' or '.' or '-')));

    private static string Escape(string value, Func<char, bool> isSpecial)
    {
        var text = new StringBuilder(value.Length);
        foreach (var c in value)
            text.Append(isSpecial(c) ? "\\" : "").Append(c);
        return text.ToString();
    }

    private static string JsonString(string value)
    {
        var text = new StringBuilder(value.Length);
        foreach (var c in value)
            text.Append(c is '"' or '\\' ? "\\" + c : c < ' ' ? "\\u" + ((int)c).ToString("x4", CultureInfo.InvariantCulture) : c.ToString());
        return text.ToString();
    }
}
