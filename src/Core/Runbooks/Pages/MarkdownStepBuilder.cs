using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Converts the classified blocks of a Markdown runbook to steps.</summary>
/// <param name="runbook">The runbook fields from the front matter.</param>
/// <param name="problems">Collects errors.</param>
internal sealed class MarkdownStepBuilder(RawMap runbook, RunbookProblemCollector problems)
{
    private const string MissingRollbackMessage =
        "add the rollback command for the previous block, or delete this block and add # irreversible: true at the top of the previous block";

    /// <summary>The step ID of each question that has been added.</summary>
    private readonly Dictionary<MarkdownQuestion, string> _questionIds = [];

    /// <summary>The prose between each question heading and its first answer.</summary>
    private readonly Dictionary<MarkdownQuestion, string> _questionProse = [];
    private readonly MarkdownValueResolver _values = new(runbook);
    private readonly MarkdownTerminalTracker _terminal = new();
    private readonly List<string> _prose = [];

    /// <summary>The manual items of a numbered list that were collected since the last command.</summary>
    private readonly List<MarkdownBlock> _manualItems = [];

    /// <summary>The <c>when</c> expression that selects the current entry point, if the runbook has entry points.</summary>
    private string? _entryPointCondition;
    private int _idCounter;

    /// <summary>The text of the first heading.</summary>
    public RawScalar? Title { get; private set; }

    /// <summary>The prose between the first and second headings.</summary>
    public RawScalar? Introduction { get; private set; }

    public List<RawMap> Steps { get; } = [];

    /// <summary>Returns the runbook's inputs, both declared and inferred from placeholders.</summary>
    public RawList? GetInputs(SourcePosition mark) => _values.GetInputs(mark);

    /// <summary>The <c>when</c> expression of the step that is being added.</summary>
    private string CurrentCondition { get; set; } = "";

    public void AddSteps(MarkdownPage page)
    {
        var active = page.Blocks.Where(b => b.Kind != MarkdownBlockKind.Ignored).ToList();
        foreach (var field in active.SelectMany(b => b.Code?.Fields ?? []))
            _values.DeclareInputsForField(field);
        foreach (var problem in active.SelectMany(b => b.Code?.Problems ?? []))
            problems.Add(new(problem.Line, problem.Column), problem.Path, problem.Message);
        foreach (var block in active.Where(b => b.Kind == MarkdownBlockKind.Unclear))
            problems.Add(block.Mark, "steps", $"{char.ToUpperInvariant(block.Reason![0])}{block.Reason[1..]}.", ImportOpenPoints.ErrorCode);
        if (active.Find(b => b.Kind == MarkdownBlockKind.Heading) is { } title)
            Title = RawNodeFactory.CreateString(title.Mark, TruncateName(title.Text));
        ReadIntroduction(page);
        if (page.EntryPoints.IsEmpty)
            AddBlocks(page.Blocks);
        else
            AddEntryPoints(page, runbook[MarkdownEntryPointReader.Field]!.Mark);
    }

    private void ReadIntroduction(MarkdownPage page)
    {
        var blocks = page.Blocks.SkipWhile(b => b.Kind != MarkdownBlockKind.Heading).Skip(1).ToList();
        var prose = blocks.TakeWhile(b => b.Kind is MarkdownBlockKind.Text or MarkdownBlockKind.Ignored).ToList();
        var text = string.Join("\n\n", prose.Select(b => b.Prose).OfType<string>());
        if (text.Length > 0 && blocks.ElementAtOrDefault(prose.Count) is { Kind: MarkdownBlockKind.Heading } next)
            Introduction = RawNodeFactory.CreateString(next.Mark, MarkdownText.Truncate(text, 8000));
    }

    /// <summary>Adds the steps of each entry point. A section that several entry points share is repeated for each of them.</summary>
    private void AddEntryPoints(MarkdownPage page, SourcePosition mark)
    {
        _values.DeclareInput(MarkdownEntryPointReader.InputName, MarkdownEntryPointReader.CreateInput(mark, page.EntryPoints));
        foreach (var entryPoint in page.EntryPoints.TakeWhile(_ => Steps.Count <= RunbookSchemaDefinition.MaxSteps))
        {
            var stepCount = Steps.Count;
            _entryPointCondition = $"inputs.{MarkdownEntryPointReader.InputName} == {QuoteString(entryPoint.Name)}";
            _questionIds.Clear();
            _values.ForgetVariables();
            _terminal.StartNewTerminal();
            AddBlocks(entryPoint.Sections.Distinct().SelectMany(section => page.Blocks.Where(b => b.Section.IsWithin(section))));
            if (Steps.Count == stepCount && !problems.HasProblems)
                problems.Add(mark, MarkdownEntryPointReader.Field, $"The entry point \"{entryPoint.Name}\" has no steps. Remove it, or add a step.");
        }
    }

    private void AddBlocks(IEnumerable<MarkdownBlock> blocks)
    {
        foreach (var block in blocks)
        {
            // A code block inside a manual item is part of the item's text.
            if (block is { Kind: MarkdownBlockKind.Ignored, Prose: null })
                continue;
            if (_manualItems is [var first, ..] && first.ItemGroup != block.ItemGroup)
                FlushManualItems();
            if (block.Kind == MarkdownBlockKind.Heading && block.Section.Parent?.Question is { } question)
                _questionProse.TryAdd(question, string.Join("\n\n", _prose));
            if (block.Kind == MarkdownBlockKind.Heading || block.StartsItem)
                _prose.Clear();
            if (block.Prose is { } prose)
                _prose.Add(prose);
            else if (block.Kind != MarkdownBlockKind.Heading)
                AddBlock(block);
        }

        FlushManualItems();
    }

    private void AddBlock(MarkdownBlock block)
    {
        if (block.Code is not { } code)
        {
            if (block.Kind == MarkdownBlockKind.Rollback)
                AddManualRollback(block);
            else
                _manualItems.Add(block);
        }
        else if (code.IsRollback)
        {
            if (block.Kind == MarkdownBlockKind.Rollback)
                AddRollbackCommand(code);
        }
        else
        {
            if (block.Kind != MarkdownBlockKind.Manual && !code.IsSql)
                AddManualDirectoryChanges(code);
            ApplyConditions(block);
            if (block.Kind == MarkdownBlockKind.Manual)
                AddManualStepForBlock(code, block.Name, block.Reason!);
            else
                AddCommandStep(code, block.Name);
        }
    }

    /// <summary>Sets the current condition for a block, and adds the questions that it depends on and that have not been asked yet.</summary>
    private void ApplyConditions(MarkdownBlock block)
    {
        CurrentCondition = _entryPointCondition ?? "";
        foreach (var (question, answer) in block.Conditions)
        {
            if (!_questionIds.TryGetValue(question, out var id))
            {
                _questionIds[question] = id = string.Create(CultureInfo.InvariantCulture, $"question{++_idCounter}");
                Steps.Add(CreateQuestionStep(question, id, block));
            }

            CurrentCondition += $"{(CurrentCondition.Length == 0 ? "" : " && ")}steps.{id}.answer == {QuoteString(answer)}";
        }
    }

    private RawMap CreateQuestionStep(MarkdownQuestion question, string id, MarkdownBlock block)
    {
        var mark = new SourcePosition(question.Line, 1);
        if (!question.Answers.IsEmpty)
            return CreateManualStep(mark, question.Text,
                _questionProse.GetValueOrDefault(question) is { Length: > 0 } prose ? prose : question.Text, id, [.. question.Answers]);
        var next = block.Code is { } code
            ? $"```sh\n{code.Script}\n```"
            : block.Text;
        return question.IsFromParagraph
            ? CreateManualStep(block.Mark, MarkdownText.GetFirstSentence(question.Text),
                $"{question.Text}\n\nDo you want to run the next step?\n\n{next}", id, ["yes", "no"])
            : CreateManualStep(mark, question.Text, string.Join("\n\n", [question.Text, .. _prose, "Its first step is:", next]), id, ["yes", "no"]);
    }

    private static string QuoteString(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";

    /// <summary>Attaches a <c># rollback</c> text block to the manual step that it follows.</summary>
    private void AddManualRollback(MarkdownBlock block) => AddFieldToLastStep(
        Steps[^1], "rollback", RawNodeFactory.CreateMap(block.Mark, ("ask", RawNodeFactory.CreateString(block.Mark, MarkdownText.Truncate(block.Text, 8000)))));

    private void AddFieldToLastStep(RawMap step, string name, RawNode value) =>
        Steps[^1] = step with { Fields = [.. step.Fields, new RawField(value.Mark, name, value)] };

    /// <summary>Adds a manual step for a code block that cannot run unattended.</summary>
    private void AddManualStepForBlock(MarkdownCommandBlock block, string name, string reason)
    {
        _prose.Add($"By hand, because {reason}:\n\n```sh\n{block.Script}\n```");
        Steps.Add(CreateManualStep(block.Mark, name, string.Join("\n\n", _prose), null, []));
        _terminal.AddManualBlock(block, CurrentCondition);
        _prose.Clear();
    }

    /// <summary>Repeats the <c>cd</c> commands that a person ran in manual steps, so that the block runs in the same directory.</summary>
    private void AddManualDirectoryChanges(MarkdownCommandBlock block)
    {
        List<string> prose = [.. _prose];
        _prose.Clear();
        foreach (var change in _terminal.TakeManualChanges(block))
        {
            CurrentCondition = change.Condition;
            AddCommandStep(change.Block, "Change to the directory of the manual step");
        }

        _prose.AddRange(prose);
    }

    private void AddCommandStep(MarkdownCommandBlock block, string name)
    {
        ReportUnsetVariable(block);
        if (_values.FindUnresolvedPlaceholders([block.Script], CurrentCondition) is { Count: > 0 } missing)
            Steps.Add(_values.CreatePromptStep(block.Mark, missing, CurrentCondition));
        var id = string.Create(CultureInfo.InvariantCulture, $"block{++_idCounter}");
        var command = CreateCommand(block);
        var when = CurrentCondition;
        Steps.Add(RawNodeFactory.CreateMap(
            block.Mark,
            [
                ("name", RawNodeFactory.CreateString(block.Mark, MakeUniqueStepName(name))),
                ("id", RawNodeFactory.CreateString(block.Mark, id)),
                ("description", _prose.Count == 0 ? null : RawNodeFactory.CreateString(block.Mark, MarkdownText.Truncate(string.Join("\n\n", _prose), 2000))),
                .. CreateCommandFields(block, command),
                ("terminal", !block.IsSql && _terminal.AddCommand(block, command) is { } terminal
                    ? RawNodeFactory.CreateString(block.Mark, terminal) : null),
                ("when", when.Length == 0 ? null : RawNodeFactory.CreateString(block.Mark, when)),
                .. block.Fields.Select(f => (f.Name, (RawNode?)(f.Value is RawScalar value
                    ? value with { Text = _values.ConvertPlaceholders(value.Text) }
                    : f.Value))),
            ]));
        if (!block.IsSql)
            _values.RecordVariables(block.Script);
        _prose.Clear();
    }

    private void AddRollbackCommand(MarkdownCommandBlock block)
    {
        ReportUnsetVariable(block);
        if (Steps.Count == 0 || Steps[^1][block.IsSql ? "sql" : "command"] is null || Steps[^1]["rollback"] is not null)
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

        var command = CreateCommand(block);
        var rollback = RawNodeFactory.CreateMap(block.Mark, CreateCommandFields(block, command));
        AddFieldToLastStep(lastStep, "rollback", rollback);
    }

    private void ReportUnsetVariable(MarkdownCommandBlock block)
    {
        var assignments = MarkdownValueResolver.GetCredentialVariables(runbook, block).Select(name => $"{name}=\n");
        if (!block.IsSql && _values.FindUnsetVariable(string.Concat(assignments) + block.Script) is { } unset)
            problems.Add(block.Mark, "steps",
                $"${unset} is not set before this block. Set it in an earlier block, or write <{unset.ToLowerInvariant()}> to prompt for it.");
    }

    private StepCommand CreateCommand(MarkdownCommandBlock block) => block.IsSql
        ? new() { Argv = [_values.ConvertPlaceholders(block.Script)] }
        : MarkdownTerminalTracker.CreateCommand(_values.ConvertScript(block.Script), block.Shell);

    private static IEnumerable<(string Name, RawNode? Value)> CreateCommandFields(MarkdownCommandBlock block, StepCommand command) =>
        block.IsSql ? [("sql", RawNodeFactory.CreateString(block.Mark, command.Argv[0]))] : CreateShellFields(block.Mark, command);

    private static IEnumerable<(string Name, RawNode? Value)> CreateShellFields(SourcePosition mark, StepCommand command) => command.Shell
        ? [("command", RawNodeFactory.CreateString(mark, command.Argv[0])), ("shell", RawNodeFactory.CreateTrue(mark))]
        : [("command", RawNodeFactory.CreateList(mark, command.Argv.Select(w => RawNodeFactory.CreateString(mark, w))))];

    /// <summary>Combines the pending consecutive manual list items into one manual step.</summary>
    private void FlushManualItems()
    {
        if (_manualItems.Count == 0)
            return;
        var first = _manualItems[0];
        ApplyConditions(first);
        var list = string.Join("\n\n", _manualItems.Select(m => m.Text));
        var name = _manualItems.Count == 1 ? MarkdownText.GetFirstSentence(ListItemNumberRegex.Replace(first.Text, "")) : first.Section.Name;
        Steps.Add(CreateManualStep(first.Mark, name, _prose.Count == 0 ? list : string.Join("\n\n", _prose) + "\n\n" + list, null, []));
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
            ("ask", RawNodeFactory.CreateString(mark, MarkdownText.Truncate(MarkdownText.EscapeForeignTemplates(instructions), 8000))),
            ("answers", answers.Length == 0 ? null : RawNodeFactory.CreateList(mark, answers.Select(a => RawNodeFactory.CreateString(mark, a)))),
            ("when", when.Length == 0 ? null : RawNodeFactory.CreateString(mark, when)));
    }

    private string MakeUniqueStepName(string name)
    {
        name = name.Length == 0 ? "Step" : name;
        var duplicates = Steps.Count(
            s => new RawMapReader(s).GetString("name") is { } other && (other == name || other.StartsWith(name + " (", StringComparison.Ordinal)));
        return duplicates == 0 ? TruncateName(name) : TruncateName(string.Create(CultureInfo.InvariantCulture, $"{name} ({duplicates + 1})"));
    }

    private static string TruncateName(string name) => MarkdownText.Truncate(name, MarkdownText.MaxNameLength);

    private static BoundedRegex ListItemNumberRegex => field ??= new(@"^\d+[.)]\s+");
}
