using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Inputs;

/// <summary>
/// Reduces code to its structure: the words of shell code, or other code without its string literals. Substituting a different input value
/// may change the result only at the value's position.
/// </summary>
internal static class CodeSkeleton
{
    public static string Of(CodeLanguage language, string[] argv) => language switch
    {
        CodeLanguage.Shell => string.Join('\n', argv.Select(Shell)),
        CodeLanguage.Sed => string.Join('\n', argv.Select(Delimited)),
        _ => string.Join('\n', argv.Select(a => Strings(a, language))),
    };

    private static string Shell(string text)
    {
        var parsed = ShellScriptParser.Parse(text);
        return parsed.Error + string.Join(';', parsed.Commands.Select(c => string.Join(' ', c.Words.Select(w => "<" + w.Text + ">"))));
    }

    /// <summary>Removes the contents of string literals. A backslash escapes the next character in the languages that support it.</summary>
    private static string Strings(string text, CodeLanguage language)
    {
        var rest = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is not ('\'' or '"') || (language == CodeLanguage.Jq && text[i] == '\''))
            {
                rest.Append(text[i]);
                continue;
            }

            var quote = text[i];
            for (i++; i < text.Length && (text[i] != quote || (language != CodeLanguage.Jq && i + 1 < text.Length && text[i + 1] == quote)); i++)
                i += text[i] == quote || (text[i] == '\\' && language != CodeLanguage.Sql) ? 1 : 0;
            rest.Append(quote);
        }

        return rest.ToString();
    }

    /// <summary>Replaces the replacement text of a sed <c>s</c> command, which is data, with a fixed placeholder.</summary>
    private static string Delimited(string text)
    {
        var parts = new List<StringBuilder> { new() };
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '/')
                parts.Add(new StringBuilder());
            else
                parts[^1].Append(text[i] == '\\' && i + 1 < text.Length ? text[i..(++i + 1)] : text[i].ToString());
        }

        return string.Join('/', parts.Select((p, i) => i == 2 ? "V" : p.ToString()));
    }
}
