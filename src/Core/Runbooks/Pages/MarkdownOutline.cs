using System.Net;
using System.Text.RegularExpressions;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>The sections of a Markdown document. Recognizes <c>#</c> headings, underlined headings, HTML headings and bold labels.</summary>
internal sealed partial class MarkdownOutline
{
    // A bold label is nested under any real heading.
    private const int LabelLevel = 7;

    private readonly Dictionary<Block, List<MarkdownSection>> _sectionsByHeading = [];
    private MarkdownSection _current;

    /// <param name="hasCommands">Returns whether a code block has commands that could become a step.</param>
    public MarkdownOutline(string text, MarkdownDocument document, Func<Block, bool> hasCommands)
    {
        Sections = [_current = new(null, 0, "", 1)];
        ReadBlocks(text, document, hasCommands);
    }

    /// <summary>The sections in document order, starting with the root.</summary>
    public List<MarkdownSection> Sections { get; }

    /// <summary>Returns the sections that a block starts. An HTML block can contain several headings.</summary>
    public IReadOnlyList<MarkdownSection> GetSectionsStartedBy(Block block) => _sectionsByHeading.GetValueOrDefault(block) ?? [];

    private void ReadBlocks(string text, ContainerBlock container, Func<Block, bool> hasCommands)
    {
        foreach (var block in container)
        {
            if (block is ListBlock or ListItemBlock)
                ReadBlocks(text, (ContainerBlock)block, hasCommands);
            foreach (var (level, name) in GetHeadings(text, block))
                AddSection(block, level, name);
            foreach (var section in block is CodeBlock && hasCommands(block) ? _current.GetPath() : [])
                section.HasCommands = true;
        }
    }

    private void AddSection(Block heading, int level, string name)
    {
        var parent = _current.GetPath().Last(s => s.Level < level);
        _current = new(parent, level, name, MarkdownText.GetStartLine(heading));
        parent.Children.Add(_current);
        Sections.Add(_current);
        _sectionsByHeading.TryAdd(heading, []);
        _sectionsByHeading[heading].Add(_current);
    }

    private static IEnumerable<(int Level, string Name)> GetHeadings(string text, Block block)
    {
        if (block is HeadingBlock heading)
        {
            var source = MarkdownText.GetSource(text, heading);
            return [(heading.Level, FormatName(heading.IsSetext ? source[..Math.Max(0, source.LastIndexOf('\n'))] : source.TrimStart('#')))];
        }

        if (block is HtmlBlock { Type: not HtmlBlockType.Comment })
            return HtmlHeadingRegex().Matches(MarkdownText.GetSource(text, block))
                .Select(m => (m.Groups["level"].Value[0] - '0', FormatName(WebUtility.HtmlDecode(m.Groups["name"].Value))));
        // Most bold paragraphs are only emphasis. One starts a section if ignoring it would run a rollback or several alternatives.
        return block is ParagraphBlock { Parent: MarkdownDocument } && BoldLabelRegex.Match(MarkdownText.GetSource(text, block)) is
        { Success: true } label && MarkdownSectionClassifier.IsBranchLabel(label.Groups["name"].Value)
            ? [(LabelLevel, FormatName(label.Groups["name"].Value))]
            : [];
    }

    private static string FormatName(string heading) =>
        MarkdownText.ToPlainText(HeadingDecorationRegex.Replace(MarkdownText.Truncate(heading.Trim(), 1000), ""));

    [GeneratedRegex(@"<h(?<level>[1-6])\b[^<>]*>(?<name>.*?)</h[1-6]>",
        RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex HtmlHeadingRegex();

    private static BoundedRegex BoldLabelRegex => field ??= new(@"^(\*\*|__)(?<name>[^*_\n]{1,100}?):?(\*\*|__):?$", RegexOptions.ExplicitCapture);

    // Matches closing hashes, an anchor such as {#id}, and inline HTML formatting.
    private static BoundedRegex HeadingDecorationRegex => field ??= new(
        @"\s#+$|\{:? ?#[\w-]+ ?\}|</?(a|b|i|em|strong|code|span)(\s[^<>]*)?>", RegexOptions.ExplicitCapture);
}
