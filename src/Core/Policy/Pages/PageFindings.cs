using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Markdig.Syntax;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Finds the commands and manual instructions in a Markdown document, and any questions to resolve before a command runs. Detection is
/// conservative: it avoids false positives, so many commands are left as text.
/// </summary>
public static partial class PageFindings
{
    /// <summary>Returns whether a Markdown document declares itself a runbook, even if it is not a valid one.</summary>
    public static bool IsRunbook(string text) => PageTree.IsRunbook(text);

    /// <summary>Scans a Markdown document. Returns no findings if the document has too many headings and blocks.</summary>
    /// <param name="text">The document, with or without front matter.</param>
    /// <param name="policy">The policy that determines which commands are read-only. Defaults to the built-in policy.</param>
    public static ImmutableArray<PageFinding> Of(string text, PolicyData? policy = null)
    {
        if (PageTree.Parse(text) is not var (body, page))
            return [];
        var reader = new Reader(body, policy ?? PolicyData.Default, IsRunbook(text));
        reader.Read(page);
        return reader.Found.DrainToImmutable();
    }

    private sealed class Reader(string text, PolicyData policy, bool isRunbook)
    {
        private readonly HashSet<string> _set = new(StringComparer.Ordinal);
        private readonly HashSet<string> _shown = new(StringComparer.Ordinal);
        private string _heading = "";
        private string _before = "";

        private PageDoubts _doubts = new([]);

        public ImmutableArray<PageFinding>.Builder Found { get; } = ImmutableArray.CreateBuilder<PageFinding>();

        public void Read(ContainerBlock blocks)
        {
            if (blocks is MarkdownDocument page) _doubts = new([.. page.OfType<HeadingBlock>().Select(h => (h.Level, NameOf(h)))]);
            foreach (var block in blocks)
            {
                if (block is HeadingBlock heading)
                {
                    (_heading, _before) = (NameOf(heading), "");
                    _doubts.Begin(heading.Level, _heading);
                }
                else if (block is FencedCodeBlock code)
                    Take(code);
                else if (block is ListBlock list)
                    Items(list);
                else if (block is ParagraphBlock)
                    _before = Cut(block);
            }
        }

        private void Items(ListBlock list)
        {
            foreach (var item in list.OfType<ListItemBlock>())
            {
                if (list.IsOrdered && !item.Descendants<FencedCodeBlock>().Any())
                    Add(item.Line + 1, PageFindingKind.Instruction, Cut(item), "performed manually");
                Read(item);
                _before = "";
            }
        }

        private void Take(FencedCodeBlock code)
        {
            var lines = PageBlock.Lines(code);
            if (PageBlock.Of(code, new ProblemList(), takesUnmarked: true) is not { } block)
            {
                // Most documents omit the language tag, so tell the author to add it.
                if (code.Info is null or "" && lines.Count > 0 && lines.All(l => KnownPrograms.Begins(l)))
                    Add(code.Line + 2, PageFindingKind.Text, string.Join('\n', lines),
                        "this looks like a command; mark its code block with ```sh to run it");
                Show(lines);
                return;
            }

            var typed = block.Script;
            // In a runbook, every tagged code block runs, even if its programs are unknown.
            if (!isRunbook && !KnownPrograms.BeginEachLineOf(typed))
            {
                Show(lines);
                return;
            }

            var (kind, why) = Judge(typed, block);
            // A runbook turns the condition into a confirmation prompt before the step.
            if (isRunbook && kind != PageFindingKind.Instruction && PageWords.Condition(_before) is { } condition)
                why = string.Join("; ", new[] { "asks for confirmation first: " + condition, why }.OfType<string>());
            Add(block.Mark.Line, kind, typed, why, [.. block.Hosts]);
            _doubts.Follow(typed);
            _set.UnionWith(PageValues.SetBy(typed));
            Show(lines.Except(typed.Split('\n')));
        }

        private (PageFindingKind Kind, string? Why) Judge(string typed, PageBlock block)
        {
            if (PageWords.NoStep(typed) is { } never)
                return (PageFindingKind.Instruction, never);
            if (!block.IsRollback && _doubts.Of(_before, block.Hosts.Count > 0, block.Fields.Any(f => f.Name == "become")) is { } doubt)
                return (PageFindingKind.Question, doubt);
            if (PageWords.Condition(_before) is { } condition && !isRunbook)
                return (PageFindingKind.Question, $"check whether this condition applies: {condition}");
            if (!block.IsRollback && PageWords.GoesBack(_before))
                return (PageFindingKind.Question, "if this is a rollback, add `# rollback` at the top of the block");
            if (PageWords.Placeholder(typed) is { } placeholder)
                return (PageFindingKind.Question, $"{placeholder} looks like a placeholder; write <{PageWords.NameFor(placeholder)}>");
            if (Example(typed) is { } example)
                return (PageFindingKind.Question,
                    $"{example} appears in sample output in this document; if it is an example value, write <{PageWords.NameFor(example)}>");
            if (PageValues.UnsetIn(typed, _set) is { } unset)
                return (PageFindingKind.Question, $"${unset} is not set in an earlier block; write <{unset.ToLowerInvariant()}>");
            if (PageWords.Sudo().Match(typed) is { Success: true } sudo)
            {
                var account = sudo.Groups["account"] is { Success: true } named ? named.Value : "root";
                return (PageFindingKind.Question, PageWords.SudoElsewhere().IsMatch(typed)
                    ? "this command connects to another host; move it to its own block and add `# hosts:` and `# become:` at the top"
                    : $"replace sudo with `# become: {account}` at the top of the block");
            }

            var reads = ReadingProof.Reads(AdHocRunbook.CommandOf(PageValues.WithoutGaps(typed)), policy);
            return (reads ? PageFindingKind.Reads : PageFindingKind.Changes, null);
        }

        // Finds a token that also appears in sample output, such as an ID or a device name from the author's machine.
        private string? Example(string typed) =>
            Token().Matches(typed).Select(m => m.Value).FirstOrDefault(t => t.Any(char.IsAsciiDigit) && t.Length > 4 && _shown.Contains(t));

        private void Show(IEnumerable<string> output)
        {
            foreach (var line in output)
                _shown.UnionWith(Token().Matches(line).Select(m => m.Value));
        }

        private void Add(int line, PageFindingKind kind, string found, string? why, ImmutableArray<string> hosts = default) =>
            Found.Add(new(line, _heading, kind, found)
            {
                Why = why,
                Hosts = hosts.IsDefault ? [] : hosts,
                Needs = kind is PageFindingKind.Instruction or PageFindingKind.Text ? [] : [.. PageValues.Gaps(found).Select(g => g.Trim('<', '>'))],
            });

        private string NameOf(HeadingBlock heading) => Cut(heading).TrimStart('#').Trim();

        private string Cut(Block block) => text.Substring(block.Span.Start, block.Span.Length).Trim();
    }

    [GeneratedRegex(@"[A-Za-z0-9_./:-]{3,}", RegexOptions.None, 1000)]
    private static partial Regex Token();
}
