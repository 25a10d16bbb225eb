using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Templates in the text of a here-document. Each becomes a variable reference, which the shell expands after it has found the end of the
/// document, so no value can end the document early.
/// </summary>
internal static partial class HereDocumentTemplates
{
    // Limits the work, because the script is parsed again for each document.
    private const int MaxRewrittenDocuments = 20;

    /// <summary>
    /// Removes the quotes from the delimiter of each here-document that contains a template, because the shell expands nothing in a quoted
    /// one. The rest of its text is escaped, and so stays literal.
    /// </summary>
    public static string UnquoteDelimiters(string script)
    {
        if (!script.Contains("<<", StringComparison.Ordinal))
            return script;
        var documents = QuotedDocumentRegex.Matches(script).Where(m => InputTemplateParser.HasTemplate(m.Groups["body"].Value));
        foreach (var match in documents.Take(MaxRewrittenDocuments).Reverse())
        {
            var (word, body) = (match.Groups["word"], match.Groups["body"]);
            var rewritten = script[..word.Index] + match.Groups["end"].Value + script[(word.Index + word.Length)..body.Index]
                + SpecialCharacterRegex().Replace(body.Value, @"\$0") + script[(body.Index + body.Length)..];
            // The pattern also matches text that only looks like a here-document, for example inside quotes.
            if (CountTemplates(rewritten) > CountTemplates(script))
                script = rewritten;
        }

        return script;
    }

    /// <summary>Counts the templates in here-documents, except those for which <paramref name="isSafeInput"/> is true.</summary>
    public static int CountTemplates(string script, Func<string, bool>? isSafeInput = null)
    {
        if (!script.Contains("<<", StringComparison.Ordinal) || !InputTemplateParser.HasTemplate(script)
            || ShebangInterpreter.FromScript(script) is { IsShell: false })
            return 0;
        var positions = InputTemplateParser.Parse(script).OfType<TemplatePart.InputReference>()
            .Where(input => isSafeInput?.Invoke(input.Name) != true).Select(input => input.Index);
        var isBash = ShellScriptParser.SupportsBashSyntax(ShebangInterpreter.FromScript(script)?.Program);
        return ShellScriptParser.GetQuotingContexts(script, positions, isBash).Values.Count(c => c == ShellQuotingContext.HereDocument);
    }

    private static BoundedRegex QuotedDocumentRegex => field ??= new(
        @"(?<!<)<<-?[ \t]*(?<word>'(?<end>\w+)'|""(?<end>\w+)""|\\(?<end>\w+))(?=[\s|;&<>)])[^\n]*\n(?<body>(?s:.*?))^\t*\k<end>$",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    [GeneratedRegex(@"[\\$`]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SpecialCharacterRegex();
}
