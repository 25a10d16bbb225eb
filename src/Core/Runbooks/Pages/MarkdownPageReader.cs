using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Classifies every block of a Markdown document, at any depth. Both the steps of a runbook and the output of <c>cavra runbook check</c>
/// are built from the result.
/// </summary>
public sealed class MarkdownPageReader
{
    // Limits the text that heuristics examine. The words that introduce a block are at the start or the end of a paragraph.
    private const int MaxLabelLength = 4000;

    private readonly string _text;
    private readonly string[] _lines;
    private readonly Dictionary<Block, List<MarkdownBlock>> _codeBlocks = [];
    private readonly MarkdownOutline _outline;
    private readonly ImmutableArray<MarkdownEntryPoint> _entryPoints;
    private readonly MarkdownBlockClassifier _classifier;
    private readonly MarkdownTargetTracker _targets;
    private readonly List<MarkdownBlock> _blocks = [];
    private MarkdownSection _section;

    // The paragraph before the next code block, and the condition that it states.
    private (string Text, MarkdownCondition? Condition) _introduction = ("", null);

    private MarkdownPageReader(string text, MarkdownDocument document, RawMap? runbook, RunbookProblemCollector problems)
    {
        (_text, _lines) = (text, text.Split('\n'));
        ReadCodeBlocks(document, isQuoted: false, hasDatabase: runbook?["database"] is not null);
        _outline = new(text, document, HasCommands);
        _section = _outline.Sections[0];
        _entryPoints = MarkdownEntryPointReader.Read(runbook, _outline.Sections, problems);
        var named = _entryPoints.SelectMany(e => e.Sections).Distinct().ToList();
        var isSequential = runbook is not null && new RawMapReader(runbook).GetBoolean(MarkdownRunbookParser.SequentialField);
        MarkdownSectionClassifier.ClassifyChildren(_section, named, isSequential);
        _targets = new(hasDefaultHosts: runbook?["hosts"] is not null);
        _classifier = new(named, isSequential, _targets);
    }

    /// <summary>Reads a document with or without front matter. Returns null if it has too many blocks or is nested too deeply.</summary>
    public static MarkdownPage? Read(string text) => MarkdownRunbookParser.ParseBody(text) is var (body, document)
        ? Read(body, document, MarkdownRunbookParser.ReadRunbookFields(text) as RawMap, new RunbookProblemCollector())
        : null;

    internal static MarkdownPage? Read(string body, MarkdownDocument document, RawMap? runbook, RunbookProblemCollector problems)
    {
        var reader = new MarkdownPageReader(body, document, runbook, problems);
        // HTML headings and embedded fences are not blocks to Markdig, so they can only be counted now.
        if (reader._outline.Sections.Count - 1 + reader._codeBlocks.Values.Sum(b => b.Count) > MarkdownRunbookParser.MaxBlocks)
            return null;
        reader.VisitBlocks(document, new(null, []));
        return new([.. reader._blocks], reader._entryPoints) { Fields = runbook };
    }

    private void ReadCodeBlocks(ContainerBlock container, bool isQuoted, bool hasDatabase)
    {
        var label = "";
        foreach (var block in container)
        {
            if (block is ContainerBlock nested)
                ReadCodeBlocks(nested, isQuoted || block is QuoteBlock, hasDatabase);
            else if (block is CodeBlock or HtmlBlock)
                _codeBlocks[block] = MarkdownCodeReader.Read(
                    (LeafBlock)block, MarkdownText.GetLines(_lines, (LeafBlock)block), label, isQuoted, hasDatabase);
            label = block is ParagraphBlock ? GetLabel(block) : "";
        }
    }

    private IEnumerable<MarkdownBlock> GetCodeBlocks(Block block) =>
        block is ContainerBlock container ? container.SelectMany(GetCodeBlocks) : _codeBlocks.GetValueOrDefault(block) ?? [];

    private bool HasCommands(Block block) => GetCodeBlocks(block).Any(b => b is { Kind: not MarkdownBlockKind.Ignored, Command: not null });

    private bool HasHeading(Block block) =>
        block is ContainerBlock container ? container.Any(HasHeading) : _outline.GetSectionsStartedBy(block).Count > 0;

    private void VisitBlocks(ContainerBlock container, Scope scope)
    {
        for (var i = 0; i < container.Count; i++)
        {
            var block = container[i];
            foreach (var section in _outline.GetSectionsStartedBy(block))
            {
                (_section, _introduction) = (section, ("", null));
                _blocks.Add(new(MarkdownBlockKind.Heading, section.Line, section, section.Name));
            }

            if (block is ListBlock list && (HasCommands(list) || HasHeading(list) || list.IsOrdered))
                VisitList(list, i > 0 ? container[i - 1] : null, [.. container.Skip(i + 1).Take(8)], scope);
            else if (block is CodeBlock || _outline.GetSectionsStartedBy(block).Count > 0)
                AddCodeBlocks(block, scope, block is CodeBlock ? MarkdownText.GetSource(_text, block) : null);
            else
                AddText(block, scope);
        }
    }

    private void AddText(Block block, Scope scope)
    {
        var source = MarkdownText.GetSource(_text, block);
        _targets.ReadProse(source, _section);
        if (block is ParagraphBlock)
            _introduction = (GetLabel(block), FindCondition(block));
        var startsItem = block.Parent is ListItemBlock { Parent: ListBlock { IsOrdered: true, Parent: MarkdownDocument } } item && item[0] == block;
        _blocks.Add(new(MarkdownBlockKind.Text, MarkdownText.GetStartLine(block), _section, source) { Prose = source, StartsItem = startsItem });
        AddCodeBlocks(block, scope, null);
    }

    private MarkdownCondition? FindCondition(Block paragraph) => MarkdownRunbookHeuristics.NeedsConfirmation(GetLabel(paragraph))
        ? new(new(MarkdownText.GetStartLine(paragraph), GetLabel(paragraph), []) { IsFromParagraph = true })
        : null;

    private void AddCodeBlocks(Block source, Scope scope, string? prose)
    {
        foreach (var code in GetCodeBlocks(source))
        {
            var block = code with { Section = _section, Name = scope.Name ?? _section.Name, Conditions = scope.Conditions };
            var isOutput = block.Command is null && (block.Language is "console" or "output" or "log" || _blocks is [.., { Command: not null }]);
            block = block with { Introduction = _introduction.Text, IsSampleOutput = isOutput, IsInManualItem = scope.IsManualItem };
            block = _classifier.ClassifyCode(block, _introduction.Text, _introduction.Condition, _blocks.Count > 0 ? _blocks[^1] : null);
            _blocks.Add(block.Kind == MarkdownBlockKind.Ignored ? block with { Prose = prose } : block);
            prose = null;
        }
    }

    /// <param name="following">The next few blocks after the list.</param>
    private void VisitList(ListBlock list, Block? previous, List<Block> following, Scope scope)
    {
        var label = previous is ParagraphBlock ? GetLabel(previous) : "";
        var isChoice = ChoiceRegex.IsMatch(label);
        if (label.EndsWith(':') && !isChoice && HasCommands(list))
            scope = scope.Require(_introduction.Condition);
        var isBeforeCommand = following is [CodeBlock next, ..]
            && GetCodeBlocks(next).Any(b => b.Kind is MarkdownBlockKind.Command or MarkdownBlockKind.Unclear);
        foreach (var item in list.OfType<ListItemBlock>())
        {
            var isLast = isBeforeCommand && item == list.LastChild;
            if (HasCommands(item) || HasHeading(item))
                VisitItem(item, isChoice, scope);
            else if (isLast && (!list.IsOrdered || DescribesNextBlock(list, item, following)))
                AddDescriptionItem(item, scope);
            else if (list.IsOrdered && !AnchorLinkRegex.IsMatch(GetLabel(item)))
                AddManualItem(item, isLast, scope);
            else
                AddText(item, scope);
        }
    }

    private void VisitItem(ListItemBlock item, bool isChoice, Scope scope)
    {
        _introduction = ("", null);
        if (item.OfType<ParagraphBlock>().FirstOrDefault() is { } first)
            scope = scope with { Name = MarkdownText.GetFirstSentence(GetLabel(first)) };
        var line = MarkdownText.GetStartLine(item);
        if (item[0] is ParagraphBlock paragraph && FindCondition(paragraph) is { } condition)
            scope = scope.Require(condition);
        else if (isChoice)
            scope = scope.Require(new(new(line, $"Use this alternative: {scope.Name}", []) { IsFromParagraph = true }));
        VisitBlocks(item, scope);
        _introduction = ("", null);
    }

    // Authors often do not indent a block under its item. Markdown then ends the list, and the next item starts a new one.
    private bool DescribesNextBlock(ListBlock list, ListItemBlock item, List<Block> following) =>
        GetLabel(item).EndsWith(':') || (list.Count == 1 && item.Order > 1)
        || (following.TakeWhile(b => b is not HeadingBlock).OfType<ListBlock>().FirstOrDefault() is { IsOrdered: true } next
            && (list.Count == 1 || next.OrderedStart == (item.Order + 1).ToString(CultureInfo.InvariantCulture)));

    private void AddDescriptionItem(ListItemBlock item, Scope scope)
    {
        AddText(item, scope);
        if (item.OfType<ParagraphBlock>().LastOrDefault() is { } paragraph)
            _introduction = (GetLabel(paragraph), FindCondition(paragraph) ?? FindCondition(item[0]));
    }

    private void AddManualItem(ListItemBlock item, bool isBeforeCommand, Scope scope)
    {
        var (source, line) = (MarkdownText.GetSource(_text, item), MarkdownText.GetStartLine(item));
        _targets.ReadProse(source, _section);
        var rollback = item.FirstOrDefault(b => b is CodeBlock && GetCodeBlocks(b).Any(c => c.Kind == MarkdownBlockKind.Rollback));
        if (rollback is not null)
            source = (_text[item.Span.Start..rollback.Span.Start].Trim() + "\n\n"
                + _text[Math.Min(rollback.Span.End + 1, item.Span.End + 1)..(item.Span.End + 1)].Trim()).Trim();
        if (isBeforeCommand)
            source += "\n\nThe command that follows this item runs as the next step. Do not run it yourself.";
        _blocks.Add(_classifier.ApplySection(new(MarkdownBlockKind.Manual, line, _section, source)
        {
            Reason = "performed manually",
            Conditions = scope.Conditions,
            // A manual rollback applies only to its own item, so that item is a separate step.
            ItemGroup = rollback is null ? item.Parent!.Span.Start + 1 : -line,
        }));
        AddCodeBlocks(item, scope with { IsManualItem = true }, null);
    }

    private string GetLabel(Block block) => MarkdownText.GetSource(_text, block) is var text && text.Length <= MaxLabelLength
        ? text
        : $"{text[..(MaxLabelLength / 2)]} ... {text[^(MaxLabelLength / 2)..]}";

    /// <summary>The step name and the conditions that the enclosing list items give to their blocks.</summary>
    private sealed record Scope(string? Name, ImmutableArray<MarkdownCondition> Conditions)
    {
        public bool IsManualItem { get; init; }

        public Scope Require(MarkdownCondition? condition) =>
            condition is null || Conditions.Contains(condition) ? this : this with { Conditions = Conditions.Add(condition) };
    }

    private static BoundedRegex ChoiceRegex => field ??= new(
        @"\b(one|any|either) of (the following|these)\b|\b(two|three|several|multiple|following) (\w+ )?(ways|options|methods|alternatives|approaches|workarounds|solutions)\b|\beither:$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Matches an entry in a table of contents.
    private static BoundedRegex AnchorLinkRegex => field ??= new(@"^\d+[.)]\s+\[[^\]\n]*\]\(#[^)\n]*\)[ \t]*(\n|$)", RegexOptions.ExplicitCapture);
}
