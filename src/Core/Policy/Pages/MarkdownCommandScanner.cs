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
public static partial class MarkdownCommandScanner
{
    /// <summary>Returns whether a Markdown document declares itself a runbook, even if it is not a valid one.</summary>
    public static bool IsRunbook(string text) => MarkdownRunbookParser.IsRunbook(text);

    /// <summary>Scans a Markdown document. Returns no findings if the document has too many headings and blocks.</summary>
    /// <param name="text">The document, with or without front matter.</param>
    /// <param name="policy">The policy that determines which commands are read-only. Defaults to the built-in policy.</param>
    public static ImmutableArray<PageFinding> Scan(string text, PolicyData? policy = null)
    {
        if (MarkdownRunbookParser.ParseBody(text) is not var (body, page))
            return [];
        var reader = new FindingCollector(body, policy ?? PolicyData.Default, IsRunbook(text));
        reader.VisitBlocks(page);
        return reader.Findings.DrainToImmutable();
    }

    private sealed class FindingCollector(string text, PolicyData policy, bool isRunbook)
    {
        private readonly HashSet<string> _assignedVariables = new(StringComparer.Ordinal);
        private readonly HashSet<string> _sampleOutputTokens = new(StringComparer.Ordinal);
        private string _heading = "";
        private string _precedingParagraph = "";

        private MarkdownAmbiguityDetector _warnings = new([]);

        public ImmutableArray<PageFinding>.Builder Findings { get; } = ImmutableArray.CreateBuilder<PageFinding>();

        public void VisitBlocks(ContainerBlock blocks)
        {
            if (blocks is MarkdownDocument page) _warnings = new([.. page.OfType<HeadingBlock>().Select(h => (h.Level, GetHeadingText(h)))]);
            foreach (var block in blocks)
            {
                if (block is HeadingBlock heading)
                {
                    (_heading, _precedingParagraph) = (GetHeadingText(heading), "");
                    _warnings.EnterHeading(heading.Level, _heading);
                }
                else if (block is FencedCodeBlock code)
                    VisitCodeBlock(code);
                else if (block is ListBlock list)
                    VisitListItems(list);
                else if (block is ParagraphBlock)
                    _precedingParagraph = GetSourceText(block);
            }
        }

        private void VisitListItems(ListBlock list)
        {
            foreach (var item in list.OfType<ListItemBlock>())
            {
                if (list.IsOrdered && !item.Descendants<FencedCodeBlock>().Any())
                    AddFinding(item.Line + 1, PageFindingKind.Instruction, GetSourceText(item), "performed manually");
                VisitBlocks(item);
                _precedingParagraph = "";
            }
        }

        private void VisitCodeBlock(FencedCodeBlock code)
        {
            var lines = MarkdownCommandBlock.GetLines(code);
            if (MarkdownCommandBlock.FromCodeBlock(code, new RunbookProblemCollector(), allowUntagged: true) is not { } block)
            {
                // Most documents omit the language tag, so tell the author to add it.
                if (code.Info is null or "" && lines.Count > 0 && lines.All(l => KnownProgramDetector.IsKnownCommand(l)))
                    AddFinding(code.Line + 2, PageFindingKind.Text, string.Join('\n', lines),
                        "this looks like a command; mark its code block with ```sh to run it");
                RecordSampleOutput(lines);
                return;
            }

            var script = block.Script;
            // In a runbook, every tagged code block runs, even if its programs are unknown.
            if (!isRunbook && !KnownProgramDetector.AreAllCommandsKnown(script))
            {
                RecordSampleOutput(lines);
                return;
            }

            var (kind, reason) = ClassifyCommand(script, block);
            // A runbook turns the condition into a confirmation prompt before the step.
            if (isRunbook && kind != PageFindingKind.Instruction && MarkdownRunbookHeuristics.ExtractCondition(_precedingParagraph) is { } condition)
                reason = string.Join("; ", new[] { "asks for confirmation first: " + condition, reason }.OfType<string>());
            AddFinding(block.Mark.Line, kind, script, reason, [.. block.Hosts]);
            _warnings.TrackShellChanges(script);
            _assignedVariables.UnionWith(MarkdownValueResolver.GetAssignedVariables(script));
            RecordSampleOutput(lines.Except(script.Split('\n')));
        }

        private (PageFindingKind Kind, string? Why) ClassifyCommand(string script, MarkdownCommandBlock block)
        {
            if (MarkdownRunbookHeuristics.GetManualOnlyReason(script) is { } manualReason)
                return (PageFindingKind.Instruction, manualReason);
            if (!block.IsRollback
                && _warnings.FindAmbiguity(_precedingParagraph, block.Hosts.Count > 0, block.Fields.Any(f => f.Name == "become")) is { } warning)
                return (PageFindingKind.Question, warning);
            if (MarkdownRunbookHeuristics.ExtractCondition(_precedingParagraph) is { } condition && !isRunbook)
                return (PageFindingKind.Question, $"check whether this condition applies: {condition}");
            if (!block.IsRollback && MarkdownRunbookHeuristics.DescribesRollback(_precedingParagraph))
                return (PageFindingKind.Question, "if this is a rollback, add `# rollback` at the top of the block");
            if (MarkdownRunbookHeuristics.FindLikelyPlaceholder(script) is { } placeholder)
                return (PageFindingKind.Question,
                    $"{placeholder} looks like a placeholder; write <{MarkdownRunbookHeuristics.SuggestInputName(placeholder)}>");
            if (FindExampleValue(script) is { } example)
                return (PageFindingKind.Question,
                    $"{example} appears in sample output in this document; if it is an example value, write <{MarkdownRunbookHeuristics.SuggestInputName(example)}>");
            if (MarkdownValueResolver.FindUnsetVariable(script, _assignedVariables) is { } unsetVariable)
                return (PageFindingKind.Question, $"${unsetVariable} is not set in an earlier block; write <{unsetVariable.ToLowerInvariant()}>");
            if (MarkdownRunbookHeuristics.SudoRegex().Match(script) is { Success: true } sudo)
            {
                var account = sudo.Groups["account"] is { Success: true } accountGroup ? accountGroup.Value : "root";
                return (PageFindingKind.Question, MarkdownRunbookHeuristics.RemoteSudoRegex().IsMatch(script)
                    ? "this command connects to another host; move it to its own block and add `# hosts:` and `# become:` at the top"
                    : $"replace sudo with `# become: {account}` at the top of the block");
            }

            var isReadOnly = ReadOnlyStepAnalyzer.IsCommandReadOnly(
                AdHocRunbookBuilder.ToStepCommand(MarkdownValueResolver.StripPlaceholderBrackets(script)), policy);
            return (isReadOnly ? PageFindingKind.Reads : PageFindingKind.Changes, null);
        }

        // Finds a token that also appears in sample output, such as an ID or a device name from the author's machine.
        private string? FindExampleValue(string script) =>
            TokenRegex().Matches(script).Select(m => m.Value)
                .FirstOrDefault(t => t.Any(char.IsAsciiDigit) && t.Length > 4 && _sampleOutputTokens.Contains(t));

        private void RecordSampleOutput(IEnumerable<string> output)
        {
            foreach (var line in output)
                _sampleOutputTokens.UnionWith(TokenRegex().Matches(line).Select(m => m.Value));
        }

        private void AddFinding(int line, PageFindingKind kind, string content, string? reason, ImmutableArray<string> hosts = default) =>
            Findings.Add(new(line, _heading, kind, content)
            {
                Why = reason,
                Hosts = hosts.IsDefault ? [] : hosts,
                Needs = kind is PageFindingKind.Instruction or PageFindingKind.Text
                    ? []
                    : [.. MarkdownValueResolver.GetPlaceholders(content).Select(g => g.Trim('<', '>'))],
            });

        private string GetHeadingText(HeadingBlock heading) => GetSourceText(heading).TrimStart('#').Trim();

        private string GetSourceText(Block block) => text.Substring(block.Span.Start, block.Span.Length).Trim();
    }

    [GeneratedRegex(@"[A-Za-z0-9_./:-]{3,}", RegexOptions.None, 1000)]
    private static partial Regex TokenRegex();
}
