using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>
/// Removes the fences around MyST directives, such as notes and tabs in Sphinx documents. CommonMark treats a directive as a code block,
/// which would hide the text and commands inside it.
/// </summary>
internal static partial class DirectiveUnwrapper
{
    /// <summary>Returns the document with each directive's title in place of its opening fence. Line numbers do not change.</summary>
    public static string Unwrap(string text)
    {
        var lines = text.ReplaceLineEndings("\n").Split('\n');
        var open = new Stack<(string Fence, bool IsDirective)>();
        for (var index = 0; index < lines.Length; index++)
        {
            if (FenceRegex.Match(lines[index]) is not { Success: true } match)
                continue;
            var (fence, info) = (match.Groups["fence"].Value, match.Groups["info"].Value.Trim());
            var isNested = open.TryPeek(out var innermost);
            if (isNested && info.Length == 0 && fence.StartsWith(innermost.Fence, StringComparison.Ordinal))
            {
                lines[index] = open.Pop().IsDirective ? "" : lines[index];
            }
            else if (!isNested || innermost.IsDirective)
            {
                var directive = DirectiveRegex().Match(info);
                open.Push((fence, directive.Success));
                if (directive.Success)
                    lines[index] = lines[index][..match.Groups["fence"].Index] + FormatTitle(directive);
            }
        }

        return string.Join('\n', lines);
    }

    private static string FormatTitle(Match directive) => (directive.Groups["name"].Value, directive.Groups["title"].Value.Trim()) switch
    {
        ("tab-set", _) => "",
        ("tab-item" or "admonition" or "dropdown", { Length: > 0 } title) => $"**{title}**",
        var (name, title) => $"**{char.ToUpperInvariant(name[0])}{name[1..]}:** {title}",
    };

    private static BoundedRegex FenceRegex => field ??= new(@"^\s*(?<fence>```+|~~~+)(?<info>(\{[\w-]+\}.*|[^`]*))$", RegexOptions.ExplicitCapture);

    [GeneratedRegex(
        @"^\{(?<name>tab-set|tab-item|admonition|dropdown|note|tip|hint|important|warning|caution|attention|danger|error|seealso)\}(?<title>.*)",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DirectiveRegex();
}
