using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Inputs;

/// <summary>
/// The words of shell code, and of other code what is left without its texts: one value put in for another may change it in the place of the value
/// only.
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

    /// <summary>Without strings; a backslash joins with what follows it where the language says so.</summary>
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

    /// <summary>The parts of an s command, of which the second is data.</summary>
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
