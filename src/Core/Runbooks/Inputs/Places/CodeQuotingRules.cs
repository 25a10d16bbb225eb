using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Provides the quoting rules that keep a value from being interpreted as code in shell, SQL, jq and sed.</summary>
internal static class CodeQuotingRules
{
    /// <summary>Returns the quoting function for a position in the code, or null if no quoting is safe there.</summary>
    public static Func<string, string>? GetRuleForLanguage(CodeLanguage language, string text, int position) =>
        FollowsBackslashOrDollar(text, position) ? null : language switch
        {
            CodeLanguage.Sql => SqlQuoteScanner.GetQuotingRule(text, position, backslashEscapes: false),
            CodeLanguage.BackslashSql => SqlQuoteScanner.GetQuotingRule(text, position, backslashEscapes: true),
            CodeLanguage.Jq => JqStringScanner.IsInString(text, position) ? EscapeJsonString : null,
            CodeLanguage.Sed => SedScriptScanner.IsInReplacement(text, position) ? EscapeSedReplacement : null,
            _ => null,
        };

    public static Func<string, string>? GetRuleForShell(ShellQuotingContext context, string text, int position) =>
        FollowsBackslashOrDollar(text, position) ? null : context switch
        {
            ShellQuotingContext.Unquoted => QuoteShellWord,
            ShellQuotingContext.SingleQuoted => ShellQuoting.EscapeSingleQuotes,
            ShellQuotingContext.DoubleQuoted => EscapeForDoubleQuotes,
            _ => null,
        };

    /// <summary>
    /// Returns whether a backslash or dollar sign precedes the position. Either would combine with the first character of the inserted
    /// value.
    /// </summary>
    private static bool FollowsBackslashOrDollar(string text, int position) => position > 0 && text[position - 1] is '\\' or '$';

    /// <summary>Quotes a value as one shell word. An equals sign is quoted too, because the word may start a command.</summary>
    private static string QuoteShellWord(string value) =>
        value.Contains('=', StringComparison.Ordinal) ? ShellQuoting.QuoteAlways(value) : ShellQuoting.Quote(value);

    private static string EscapeForDoubleQuotes(string value) => EscapeWithBackslash(value, c => c is '\\' or '"' or '$' or '`');

    /// <summary>Escapes a value for a sed replacement. GNU, BSD and BusyBox sed all treat backslash-escaped punctuation as literal.</summary>
    private static string EscapeSedReplacement(string value) =>
        EscapeWithBackslash(value, c => c == '\n' || (c < 128 && !char.IsLetterOrDigit(c) && c is > ' ' and not ('_' or '.' or '-')));

    private static string EscapeWithBackslash(string value, Func<char, bool> isSpecial)
    {
        var text = new StringBuilder(value.Length);
        foreach (var c in value)
            text.Append(isSpecial(c) ? "\\" : "").Append(c);
        return text.ToString();
    }

    private static string EscapeJsonString(string value)
    {
        var text = new StringBuilder(value.Length);
        foreach (var c in value)
            text.Append(c is '"' or '\\' ? "\\" + c : c < ' ' ? "\\u" + ((int)c).ToString("x4", CultureInfo.InvariantCulture) : c.ToString());
        return text.ToString();
    }
}
