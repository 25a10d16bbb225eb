using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Extracts source text and step names from Markdown.</summary>
internal static class MarkdownText
{
    public const int MaxNameLength = 200;

    public static string GetSource(string text, Block block) =>
        block.Span.IsEmpty ? "" : text[Math.Min(block.Span.Start, text.Length)..Math.Min(block.Span.End + 1, text.Length)].Trim();

    /// <summary>Returns the one-based line of a block. Markdig reports the last line for an underlined heading.</summary>
    public static int GetStartLine(Block block) => block.Line + 1 - (block is HeadingBlock { IsSetext: true } heading
        ? 1 + (heading.Inline?.Descendants<LineBreakInline>().Count() ?? 0)
        : 0);

    /// <summary>Returns the content of a code block or HTML block.</summary>
    /// <param name="sourceLines">The lines of the document.</param>
    public static List<string> GetLines(string[] sourceLines, LeafBlock block)
    {
        List<string> lines = [.. (block.Lines.Lines ?? []).Take(block.Lines.Count).Select(l => l.Slice.ToString())];
        if (block is not FencedCodeBlock fence)
            return lines;
        // In a list, Markdig keeps a fence's extra indentation on some lines. CommonMark removes it, which matters in here-documents.
        var indentation = new string(' ', Math.Max(0, sourceLines[fence.Line].IndexOf(fence.FencedChar, StringComparison.Ordinal)));
        return [.. lines.Select((line, index) => sourceLines.ElementAtOrDefault(fence.Line + 1 + index) is { } source
            && !sourceLines[fence.Line].Contains('\t', StringComparison.Ordinal) && source.StartsWith(indentation, StringComparison.Ordinal)
            && !sourceLines[fence.Line].AsSpan(0, indentation.Length).Contains('>') ? source[indentation.Length..] : line)];
    }

    public static string Truncate(string value, int maxLength) => value.Length <= maxLength ? value : value[..(maxLength - 4)] + " ...";

    /// <summary>Removes Markdown formatting from a heading or sentence, and splits <c>{{</c> so that it is not parsed as a template.</summary>
    public static string ToPlainText(string markdown) =>
        InlineMarkupRegex.Replace(markdown, m => m.Groups["text"].Value)
            .Replace("{{", "{ {", StringComparison.Ordinal).Replace('\n', ' ').Trim();

    /// <summary>Splits the braces of templates for other tools, such as Jinja, which would be rejected as misspelled inputs.</summary>
    public static string EscapeForeignTemplates(string text) => InputTemplateParser.Parse(text).OfType<TemplatePart.UnknownTemplate>()
        .Where(t => t.Text.TrimStart('{', ' ').Split('.')[0] is not ("inputs" or "input" or "steps" or "values")).Reverse()
        .Aggregate(text, (result, template) => result.Insert(template.Index + 1, " "));

    public static string GetFirstSentence(string markdown)
    {
        var plain = ToPlainText(Truncate(markdown, 4000));
        var end = plain.IndexOf(". ", StringComparison.Ordinal);
        return Truncate((end < 0 ? plain : plain[..end]).TrimEnd('.', ':'), MaxNameLength);
    }

    private static BoundedRegex InlineMarkupRegex => field ??= new(
        @"\[(?<text>[^\]]*)\]\([^)]*\)|`(?<text>[^`]*)`|[`*]", RegexOptions.ExplicitCapture);
}
