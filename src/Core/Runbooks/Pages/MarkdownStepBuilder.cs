using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Converts the body of a Markdown runbook to steps, in document order.</summary>
/// <param name="text">The Markdown source, from which prose is copied verbatim.</param>
/// <param name="runbook">The runbook fields from the front matter.</param>
/// <param name="problems">Collects errors.</param>
internal sealed partial class MarkdownStepBuilder(string text, RawMap runbook, RunbookProblemCollector problems)
{
    private const int MaxNameLength = 200;
    private const string MissingRollbackMessage =
        "add the rollback command for the previous block, or delete this block and add # irreversible: true at the top of the previous block";

    /// <summary>The enclosing headings, each with its level and the condition that applies to the steps under it.</summary>
    private readonly Stack<(int Level, string? When)> _conditionStack = new();
    private readonly MarkdownValueResolver _values = new(runbook);
    private readonly MarkdownDirectoryTracker _directories = new();

    /// <summary>The hosts of the most recent command, which its rollback also runs on.</summary>
    private string _lastHosts = "";
    private MarkdownAmbiguityDetector _ambiguities = new([]);

    /// <summary>The paragraph before the next command, and the condition generated from that paragraph, if any.</summary>
    private (string Text, string? Holds) _precedingText = ("", null);
    private readonly List<string> _prose = [];

    /// <summary>The manual items of a numbered list that were collected since the last command.</summary>
    private readonly List<(SourcePosition Mark, string Text)> _manualItems = [];
    private (string Name, SourcePosition Mark) _heading = ("Step", SourcePosition.Start);
    private (int Level, string Id, SourcePosition Mark, string Name, string[] Answers)? _question;
    private int _idCounter;

    /// <summary>The text of the first heading.</summary>
    public RawScalar? Title { get; private set; }

    /// <summary>The prose between the first and second headings.</summary>
    public RawScalar? Introduction { get; private set; }

    public List<RawMap> Steps { get; } = [];

    /// <summary>Returns the runbook's inputs, both declared and inferred from placeholders.</summary>
    public RawList? GetInputs(SourcePosition mark) => _values.GetInputs(mark);

    private string CurrentCondition => string.Join(" && ", _conditionStack.Reverse().Select(o => o.When).OfType<string>());

    public void ReadDocument(MarkdownDocument document)
    {
        foreach (var field in document.Descendants<FencedCodeBlock>()
            .SelectMany(b => MarkdownCommandBlock.FromCodeBlock(b, new RunbookProblemCollector())?.Fields ?? []))
            _values.DeclareInputsForField(field);
        var headings = document.OfType<HeadingBlock>().ToList();
        _ambiguities = new([.. headings.Select(h => (h.Level, GetHeadingText(h)))]);
        foreach (var block in document)
        {
            if (block is HeadingBlock heading)
                ProcessHeading(heading, headings);
            else if (block is ListBlock { IsOrdered: true } list)
                ProcessNumberedList(list);
            else
                ProcessBlock(block, _heading.Name);
        }

        FlushManualItems();
    }

    private void ProcessHeading(HeadingBlock heading, List<HeadingBlock> headings)
    {
        FlushManualItems();
        var (name, mark) = (GetHeadingText(heading), new SourcePosition(heading.Line + 1, 1));
        _precedingText = ("", null);
        _ambiguities.EnterHeading(heading.Level, name);
        if (Title is null)
            Title = RawNodeFactory.CreateString(mark, TruncateName(name));
        else if (Introduction is null && Steps.Count == 0 && _prose.Count > 0)
            Introduction = RawNodeFactory.CreateString(mark, string.Join("\n\n", _prose));
        while (_conditionStack.Count > 0 && _conditionStack.Peek().Level >= heading.Level)
            _conditionStack.Pop();
        if (_question is { } question && heading.Level > question.Level)
        {
            if (question.Answers.Length > 0 && _prose is var prose && Steps.All(s => new RawMapReader(s).GetString("id") != question.Id))
                Steps.Add(CreateManualStep(question.Mark, question.Name, prose.Count > 0
                    ? string.Join("\n\n", prose)
                    : question.Name, question.Id, question.Answers));
            if (question.Answers.Contains(name))
                _conditionStack.Push((heading.Level, $"steps.{question.Id}.answer == '{name.Replace("'", "\\'", StringComparison.Ordinal)}'"));
        }
        else if (_question is { } endedQuestion && heading.Level <= endedQuestion.Level)
        {
            _question = null;
        }

        _heading = (name, mark);
        _prose.Clear();
        if (name.EndsWith('?') && GetAnswerHeadings(heading, headings) is { Length: > 0 } answers)
            _question = (heading.Level, string.Create(CultureInfo.InvariantCulture, $"question{++_idCounter}"), mark, name, answers);
    }

    /// <summary>Returns the answers to a question heading, which are the names of its direct subheadings.</summary>
    private string[] GetAnswerHeadings(HeadingBlock question, List<HeadingBlock> headings)
    {
        var subheadings = headings.Skip(headings.IndexOf(question) + 1).TakeWhile(h => h.Level > question.Level).ToList();
        return subheadings.Count == 0 ? []
            : [.. subheadings.Where(h => h.Level == subheadings[0].Level).Select(GetHeadingText).Distinct(StringComparer.Ordinal)];
    }

    private void ProcessNumberedList(ListBlock list)
    {
        foreach (var item in list.OfType<ListItemBlock>())
        {
            if (!item.OfType<FencedCodeBlock>().Any(b => MarkdownCommandBlock.FromCodeBlock(b, new RunbookProblemCollector()) is not null))
            {
                if (item.OfType<FencedCodeBlock>()
                    .FirstOrDefault(b => MarkdownCommandBlock.GetManualRollbackText(b) is not null) is { } rollbackBlock)
                {
                    // A manual rollback applies only to its own list item, so make that item a separate step.
                    FlushManualItems();
                    var (before, after) = (text[item.Span.Start..rollbackBlock.Span.Start], text[(rollbackBlock.Span.End + 1)..(item.Span.End + 1)]);
                    _manualItems.Add((new SourcePosition(item.Line + 1, 1), (before.Trim() + "\n\n" + after.Trim()).Trim()));
                    FlushManualItems();
                    TryAddManualRollback(rollbackBlock);
                    continue;
                }

                _manualItems.Add((new SourcePosition(item.Line + 1, 1), GetSourceText(item)));
                continue;
            }

            FlushManualItems();
            _prose.Clear();
            var name = item.OfType<ParagraphBlock>().FirstOrDefault() is { } first ? GetFirstSentence(GetSourceText(first)) : _heading.Name;
            foreach (var block in item)
                ProcessBlock(block, name);
            _precedingText = ("", null);
        }

        // Flush now, so that a command after the list is a separate step from the list's last item.
        FlushManualItems();
    }

    private void ProcessBlock(Block block, string name)
    {
        if (block is FencedCodeBlock code && MarkdownCommandBlock.FromCodeBlock(code, problems) is { } commands)
        {
            FlushManualItems();
            if (commands.IsRollback)
                AddRollbackCommand(commands);
            else if (MarkdownRunbookHeuristics.GetManualOnlyReason(commands.Script) is { } manualReason)
                AddManualStepForBlock(commands, name, manualReason);
            else
                AddConditionalCommandStep(commands, name);
            return;
        }

        if (block is ParagraphBlock)
            _precedingText = (GetSourceText(block), null);
        if (block is not FencedCodeBlock textBlock || !TryAddManualRollback(textBlock))
            _prose.Add(GetSourceText(block));
    }

    /// <summary>
    /// Attaches a <c># rollback</c> text block as the rollback of the previous step. Returns false unless the block directly follows a
    /// simple manual step.
    /// </summary>
    private bool TryAddManualRollback(FencedCodeBlock block)
    {
        if (MarkdownCommandBlock.GetManualRollbackText(block) is not { } instructions || _prose.Count > 0 || _manualItems.Count > 0
            || Steps is not [.., var lastStep] || lastStep["ask"] is null
            || lastStep["answers"] is not null || lastStep["outputs"] is not null || lastStep["rollback"] is not null)
            return false;
        var mark = new SourcePosition(block.Line + 1, 1);
        AddFieldToLastStep(
            lastStep, "rollback", RawNodeFactory.CreateMap(mark, ("ask", RawNodeFactory.CreateString(mark, TruncateText(instructions, 8000)))));
        return true;
    }

    private void AddFieldToLastStep(RawMap step, string name, RawNode value) =>
        Steps[^1] = step with { Fields = [.. step.Fields, new RawField(value.Mark, name, value)] };

    /// <summary>Adds a manual step for a code block that cannot run unattended.</summary>
    private void AddManualStepForBlock(MarkdownCommandBlock block, string name, string reason)
    {
        _prose.Add($"By hand, because {reason}:\n\n```sh\n{block.Script}\n```");
        Steps.Add(CreateManualStep(block.Mark, name, string.Join("\n\n", _prose), null, []));
        _ambiguities.TrackShellChanges(block.Script);
        _directories.TrackDirectoryChanges(block.Script, GetHostsKey(block), CurrentCondition);
        _prose.Clear();
    }

    /// <summary>
    /// If the preceding text states a condition, adds a yes/no question for the operator and returns a <c>when</c> expression for its
    /// answer. Otherwise returns null.
    /// </summary>
    private string? GetOrAddConditionQuestion(MarkdownCommandBlock block)
    {
        if (_precedingText.Holds is null && MarkdownRunbookHeuristics.ExtractCondition(_precedingText.Text) is { } condition)
        {
            var id = string.Create(CultureInfo.InvariantCulture, $"question{++_idCounter}");
            var ask = $"{_precedingText.Text}\n\nIs this so? Then the next step runs:\n\n```sh\n{_directories.PrependDirectoryChanges(block.Script, GetHostsKey(block), CurrentCondition)}\n```";
            Steps.Add(CreateManualStep(block.Mark, GetFirstSentence(condition), ask, id, ["yes", "no"]));
            _precedingText.Holds = $"steps.{id}.answer == 'yes'";
        }

        return _precedingText.Holds;
    }

    private void AddConditionalCommandStep(MarkdownCommandBlock block, string name)
    {
        ReportUnsetVariable(block);
        // Use a level deeper than any heading, so that the condition applies only to this block.
        _conditionStack.Push((int.MaxValue, GetOrAddConditionQuestion(block)));
        AddCommandStep(block, name);
        _conditionStack.Pop();
    }

    private void AddCommandStep(MarkdownCommandBlock block, string name)
    {
        var hosts = _lastHosts = GetHostsKey(block);
        if (_ambiguities.FindAmbiguity(_precedingText.Text, hosts.Length > 0, block.Fields.Any(f => f.Name == "become")) is { } ambiguity)
            problems.Add(block.Mark, "steps", $"{char.ToUpperInvariant(ambiguity[0])}{ambiguity[1..]}.", ImportOpenPoints.ErrorCode);
        var fullScript = _directories.PrependDirectoryChanges(block.Script, hosts, CurrentCondition);
        _directories.TrackDirectoryChanges(block.Script, hosts, CurrentCondition);
        if (_directories.IsPathTooLong(hosts))
            problems.Add(block.Mark, "steps", "The preceding `cd` commands produce a path that is too long. Start this block with `cd /...`.");
        if (_values.FindUnresolvedPlaceholders([fullScript], CurrentCondition) is { Count: > 0 } missing)
            Steps.Add(_values.CreatePromptStep(block.Mark, missing, CurrentCondition));
        var id = string.Create(CultureInfo.InvariantCulture, $"block{++_idCounter}");
        var assignedNames = MarkdownValueResolver.GetAssignedVariables(block.Script);
        var script = _values.PrependVariableAssignments(_values.ConvertPlaceholders(fullScript));
        // Print the variables that the block sets. Later blocks read them from the step's output, where people can also see them.
        if (assignedNames.Count > 0)
            script += "\n" + string.Join('\n', assignedNames.Select(v => $"printf '{v}=%s\\n' \"${v}\""));
        var when = CurrentCondition;
        Steps.Add(RawNodeFactory.CreateMap(
            block.Mark,
            [
                ("name", RawNodeFactory.CreateString(block.Mark, MakeUniqueStepName(name))),
                ("id", RawNodeFactory.CreateString(block.Mark, id)),
                ("description", _prose.Count == 0 ? null : RawNodeFactory.CreateString(block.Mark, TruncateText(string.Join("\n\n", _prose), 2000))),
                .. CreateCommandFields(block.Mark, script),
                ("outputs", assignedNames.Count == 0
                    ? null
                    : RawNodeFactory.CreateList(block.Mark, assignedNames.Select(v => RawNodeFactory.CreateMap(
                    block.Mark, ("name", RawNodeFactory.CreateString(block.Mark, v)),
                    ("pattern", RawNodeFactory.CreateString(block.Mark, $"(?m)^{v}=(.*)$")))))),
                ("when", when.Length == 0 ? null : RawNodeFactory.CreateString(block.Mark, when)),
                .. block.Fields.Select(f => (f.Name, (RawNode?)(f.Value is RawScalar value
                    ? value with { Text = _values.ConvertPlaceholders(value.Text) }
                    : f.Value))),
            ]));
        _values.RecordStepVariables(id, assignedNames);
        _prose.Clear();
    }

    private void AddRollbackCommand(MarkdownCommandBlock block)
    {
        ReportUnsetVariable(block);
        if (Steps.Count == 0 || Steps[^1]["command"] is null || Steps[^1]["rollback"] is not null)
        {
            problems.Add(block.Mark, "steps", "This block is marked as a rollback, but there is no previous block to roll back.");
            return;
        }

        var lastStep = Steps[^1];
        if (block.Script.Trim().Length == 0)
        {
            // An empty rollback block becomes an open point if the runbook can run in prod, where a rollback is mandatory. Otherwise the
            // step has no rollback.
            if (!runbook.Fields.Any(f => f.Name == "environments") || new RawMapReader(runbook).GetStringOrList("environments").Contains("prod"))
                AddFieldToLastStep(lastStep, "open_points",
                    RawNodeFactory.CreateList(block.Mark, [RawNodeFactory.CreateString(block.Mark, MissingRollbackMessage)]));
            return;
        }

        var fullScript = _directories.PrependDirectoryChanges(block.Script, _lastHosts, CurrentCondition);
        var rollback = RawNodeFactory.CreateMap(
            block.Mark, CreateCommandFields(block.Mark, _values.PrependVariableAssignments(_values.ConvertPlaceholders(fullScript))));
        AddFieldToLastStep(lastStep, "rollback", rollback);
    }

    private void ReportUnsetVariable(MarkdownCommandBlock block)
    {
        if (_values.FindUnsetVariable(block.Script) is { } unset)
            problems.Add(block.Mark, "steps",
                $"${unset} is not set before this block. Set it in an earlier block, or write <{unset.ToLowerInvariant()}> to prompt for it.");
    }

    private static string GetHostsKey(MarkdownCommandBlock block) => string.Join(' ', block.Hosts);

    private static IEnumerable<(string Name, RawNode? Value)> CreateCommandFields(SourcePosition mark, string script)
    {
        var (words, text) = AdHocRunbookBuilder.ParseCommandText(script);
        return words is not null
            ? [("command", RawNodeFactory.CreateList(mark, words.Select(w => RawNodeFactory.CreateString(mark, w))))]
            : [("command", RawNodeFactory.CreateString(mark, text)), ("shell", RawNodeFactory.CreateTrue(mark))];
    }

    /// <summary>Combines the pending consecutive manual list items into one manual step.</summary>
    private void FlushManualItems()
    {
        if (_manualItems.Count == 0)
            return;
        var (mark, first) = _manualItems[0];
        var list = string.Join("\n\n", _manualItems.Select(m => m.Text));
        var name = _manualItems.Count == 1 ? GetFirstSentence(ListItemNumberRegex().Replace(first, "")) : _heading.Name;
        Steps.Add(CreateManualStep(mark, name, _prose.Count == 0 ? list : string.Join("\n\n", _prose) + "\n\n" + list, null, []));
        _manualItems.Clear();
        _prose.Clear();
    }

    private RawMap CreateManualStep(SourcePosition mark, string name, string instructions, string? id, string[] answers)
    {
        var when = CurrentCondition;
        return RawNodeFactory.CreateMap(
            mark,
            ("name", RawNodeFactory.CreateString(mark, MakeUniqueStepName(name))),
            ("id", id is null ? null : RawNodeFactory.CreateString(mark, id)),
            ("ask", RawNodeFactory.CreateString(mark, TruncateText(instructions, 8000))),
            ("answers", answers.Length == 0 ? null : RawNodeFactory.CreateList(mark, answers.Select(a => RawNodeFactory.CreateString(mark, a)))),
            ("when", when.Length == 0 ? null : RawNodeFactory.CreateString(mark, when)));
    }

    private string MakeUniqueStepName(string name)
    {
        var duplicates = Steps.Count(
            s => new RawMapReader(s).GetString("name") is { } other && (other == name || other.StartsWith(name + " (", StringComparison.Ordinal)));
        return duplicates == 0 ? TruncateName(name) : TruncateName(string.Create(CultureInfo.InvariantCulture, $"{name} ({duplicates + 1})"));
    }

    private string GetHeadingText(HeadingBlock heading) => ToPlainText(GetSourceText(heading).TrimStart('#').Trim());

    private string GetSourceText(Block block) => text.Substring(block.Span.Start, block.Span.Length).Trim();

    private static string TruncateText(string value, int maxLength) => value.Length <= maxLength ? value : value[..(maxLength - 4)] + " ...";

    private static string TruncateName(string name) => TruncateText(name, MaxNameLength);

    /// <summary>Removes Markdown formatting from a heading or sentence, and splits <c>{{</c> so that it is not parsed as a template.</summary>
    private static string ToPlainText(string markdown) =>
        InlineMarkupRegex().Replace(markdown, m => m.Groups["link"].Success ? m.Groups["link"].Value : "")
            .Replace("{{", "{ {", StringComparison.Ordinal).Replace('\n', ' ').Trim();

    private static string GetFirstSentence(string markdown)
    {
        var plain = ToPlainText(markdown);
        var end = plain.IndexOf(". ", StringComparison.Ordinal);
        return TruncateName((end < 0 ? plain : plain[..end]).TrimEnd('.', ':'));
    }

    [GeneratedRegex(@"\[(?<link>[^\]]*)\]\([^)]*\)|[`*]", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex InlineMarkupRegex();

    [GeneratedRegex(@"^\d+[.)]\s+", RegexOptions.None, 1000)]
    private static partial Regex ListItemNumberRegex();
}
