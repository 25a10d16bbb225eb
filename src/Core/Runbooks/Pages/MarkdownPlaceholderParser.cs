using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Finds the values in a command that the reader of a Markdown document is expected to replace.</summary>
internal static partial class MarkdownPlaceholderParser
{
    // Limits the work, which is quadratic. Validation rejects a placeholder in backquotes that were not rewritten.
    private const int MaxRewrittenLength = 16 * 1024;

    /// <summary>Returns the placeholders in angle brackets, such as <c>&lt;pod&gt;</c> and <c>&lt;name of the queue&gt;</c>.</summary>
    public static IEnumerable<MarkdownPlaceholder> FindBracketed(string text)
    {
        var elements = ClosingTagRegex.Matches(text).Select(m => m.Groups["name"].Value).ToHashSet(StringComparer.Ordinal);
        return BracketedRegex.Matches(text).Where(m => m.Groups["name"].Success && !elements.Contains(m.Groups["name"].Value))
            .Select(m => new MarkdownPlaceholder(ToIdentifier(m.Groups["name"].Value), m.Index, m.Value));
    }

    /// <summary>Returns the bracketed placeholders, and likely placeholders such as <c>POD_NAME</c> or <c>your-bucket</c>.</summary>
    public static ImmutableArray<MarkdownPlaceholder> FindAll(string script)
    {
        var guesses = GuessedRegex.Matches(MarkdownExampleValueFinder.Limit(script)).Where(m => m.Groups["word"].Success).Select(CreateGuess);
        var found = new List<MarkdownPlaceholder>();
        foreach (var next in FindBracketed(script).Concat(guesses).Concat(MarkdownExampleValueFinder.FindExamples(script)).OrderBy(p => p.Index))
        {
            if (found is not [.., var last] || last.Index + last.Text.Length <= next.Index)
                found.Add(next);
        }

        return [.. found];
    }

    /// <summary>Rewrites backquotes that contain a placeholder as <c>$(...)</c>, inside which a value can be quoted safely.</summary>
    public static string RewriteBackquotes(string script) =>
        script.Length > MaxRewrittenLength || script.Contains("<<", StringComparison.Ordinal) ? script
        : BackquoteRegex().Replace(script, m => m.Groups["command"] is { Success: true } command && FindBracketed(command.Value).Any()
            && IsExpandedByShell(script, m.Index) ? $"$( {command.Value} )" : m.Value);

    private static bool IsExpandedByShell(string script, int index)
    {
        var quote = '\0';
        for (var i = 0; i < index; i++)
        {
            if (script[i] == '\\' && quote != '\'')
                i++;
            else if (script[i] == '#' && quote == '\0' && (i == 0 || char.IsWhiteSpace(script[i - 1])))
                i = script.IndexOf('\n', i) is >= 0 and var end ? end : index;
            else if (script[i] is '\'' or '"' && (quote == '\0' || quote == script[i]))
                quote = quote == '\0' ? script[i] : '\0';
        }

        return quote != '\'';
    }

    /// <summary>Returns the placeholders that consist of a single word.</summary>
    public static IEnumerable<MarkdownPlaceholder> FindSingleWords(string text) =>
        SingleWordRegex.Matches(text).Select(match => new MarkdownPlaceholder(match.Value[1..^1], match.Index, match.Value));

    /// <summary>Replaces each bracketed placeholder with the text that <paramref name="getValue"/> returns for its name.</summary>
    public static string Replace(string text, Func<string, string> getValue)
    {
        var (result, position) = (new StringBuilder(), 0);
        foreach (var placeholder in FindBracketed(text))
        {
            result.Append(text, position, placeholder.Index - position).Append(getValue(placeholder.Name));
            position = placeholder.Index + placeholder.Text.Length;
        }

        return result.Append(text, position, text.Length - position).ToString();
    }

    /// <summary>Moves each template out of single quotes and quoted here-documents, where the shell would not expand its variable.</summary>
    public static string RequoteTemplates(string script)
    {
        if (!InputTemplateParser.HasTemplate(script) || ShebangInterpreter.FromScript(script) is { IsShell: false })
            return script;
        script = HereDocumentTemplates.UnquoteDelimiters(script);
        var templates = InputTemplateParser.Parse(script).OfType<TemplatePart.InputReference>().ToList();
        var isBash = ShellScriptParser.SupportsBashSyntax(ShebangInterpreter.FromScript(script)?.Program);
        var contexts = ShellScriptParser.GetQuotingContexts(script, templates.Select(t => t.Index), isBash);
        var result = new StringBuilder(script);
        foreach (var template in templates.Where(t => contexts[t.Index] == ShellQuotingContext.SingleQuoted).Reverse())
            result.Insert(template.Index + template.Length, "\"'").Insert(template.Index, "'\"");
        return result.ToString();
    }

    private static MarkdownPlaceholder CreateGuess(Match match)
    {
        var name = ToIdentifier(match.Groups["variable"] is { Success: true } variable ? variable.Value : match.Groups["word"].Value).Trim('_');
        return new(name.Length == 0 ? "value" : name.ToLowerInvariant(), match.Groups["word"].Index, match.Groups["word"].Value);
    }

    private static string ToIdentifier(string text)
    {
        var name = SeparatorRegex().Replace(text, "_");
        return name[..Math.Min(name.Length, 64)];
    }

    private const string SingleWord = "[A-Za-z][A-Za-z0-9_-]{0,63}";

    private static BoundedRegex SingleWordRegex => field ??= new("(?<!<)<" + SingleWord + ">");

    // Skips comment lines. A phrase must not be a pair of redirections, as in `<in >out`, `<in 2>/dev/null` or `<in.txt>out.txt`.
    private static BoundedRegex BracketedRegex => field ??= new(
        @"^[ \t]*#.*|(?<!<)<((?<name>" + SingleWord + @")>|(?<name>[A-Za-z][A-Za-z0-9 _.,/|:()-]{0,100}[A-Za-z0-9)])(?<! \d)>(?![\w&]))",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    // The first alternatives skip comments, bracketed placeholders, quoted text, and commands whose arguments are often variable names.
    private static BoundedRegex GuessedRegex => field ??= new(
        @"(^|[ \t])#.*|<[^<>\n]{1,110}>|\b(e?grep|unset|read|for|printenv|echo|printf|local|declare|readonly)\b[^|;&\n]*|\bexport [\w ]{1,200}$|'[^'\n]*'"
            + @"|""[^""\n ]* [^""\n]*""|\b(?<variable>\w{1,64})=(?<word>\.\.\.)(?![\w/.])"
            + @"|(?<![\w${.%-])(?<word>([A-Z]{1,20}[_-]){0,5}(X?NAME|NAMESPACE|HOSTNAME|USERNAME|ADDRESS)|([A-Z]{1,20}_){1,5}(ID|IP|HOST|SERVER|USER|PASSWORD|FILE|PATH|URL)"
            + @"|(YOUR|your)[-_][\w-]+|(CHANGE|REPLACE)_?ME|\{[a-z]{1,20}( [a-z]{1,20}){1,10}\}|/dev/(sd|vd|nvme)X\w*|/path/to/[\w./-]*)(?![\w=:-])",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    // A backslash means something else in backquotes if it precedes a dollar sign, a quote or another backslash.
    [GeneratedRegex(@"\\.|`(?<command>([^`\\#]|\\[^$`\\""])*)`|`[^`]*`", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex BackquoteRegex();

    private static BoundedRegex ClosingTagRegex => field ??= new(@"</(?<name>[\w.-]+)>", RegexOptions.ExplicitCapture);

    [GeneratedRegex("-|[^A-Za-z0-9_-]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SeparatorRegex();
}
