using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

/// <summary>
/// Reduces code to its structure: the words of shell code, or other code without its string literals. Substituting a different input value
/// may change the result only at the value's position.
/// </summary>
internal static class CodeStructureExtractor
{
    public static string ExtractStructure(CodeLanguage language, string[] argv) => language switch
    {
        CodeLanguage.Shell => string.Join('\n', argv.Select(FormatShellTokens)),
        CodeLanguage.Sed => string.Join('\n', argv.Select(MaskSedReplacement)),
        _ => string.Join('\n', argv.Select(a => StripStringLiterals(a, language))),
    };

    private static string FormatShellTokens(string text)
    {
        var parsed = ShellScriptParser.Parse(text);
        return parsed.Error + string.Join(';', parsed.Commands.Select(c => string.Join(' ', c.Words.Select(w => "<" + w.Text + ">"))));
    }

    /// <summary>Removes the contents of string literals. A backslash escapes the next character in the languages that support it.</summary>
    private static string StripStringLiterals(string text, CodeLanguage language)
    {
        var result = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is not ('\'' or '"') || (language == CodeLanguage.Jq && text[i] == '\''))
            {
                result.Append(text[i]);
                continue;
            }

            var quote = text[i];
            for (i++; i < text.Length && (text[i] != quote || (language != CodeLanguage.Jq && i + 1 < text.Length && text[i + 1] == quote)); i++)
                i += text[i] == quote || (text[i] == '\\' && language != CodeLanguage.Sql) ? 1 : 0;
            result.Append(quote);
        }

        return result.ToString();
    }

    /// <summary>Replaces the replacement text of a sed <c>s</c> command, which is data, with a fixed placeholder.</summary>
    private static string MaskSedReplacement(string text)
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
