namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Decides what a block becomes, given its section and the blocks before it. Call it for each block in document order.</summary>
/// <param name="named">The sections that entry points name, or empty if the document has no entry points.</param>
/// <param name="isSequential">Whether the author declared that the sections are the steps of one procedure.</param>
internal sealed class MarkdownBlockClassifier(List<MarkdownSection> named, bool isSequential, MarkdownTargetTracker targets)
{
    private readonly MarkdownAmbiguityDetector _ambiguities = new(targets);

    // The last shell block, to which a rollback block belongs.
    private MarkdownBlock? _lastCommand;

    /// <param name="introduction">The paragraph before the block.</param>
    /// <param name="condition">The condition that the paragraph states, if any.</param>
    /// <param name="previous">The previous block of any kind.</param>
    public MarkdownBlock ClassifyCode(MarkdownBlock block, string introduction, MarkdownCondition? condition, MarkdownBlock? previous)
    {
        if (block.Kind == MarkdownBlockKind.Rollback)
            return block.Command is null ? ClassifyManualRollback(block, previous) : ClassifyRollback(block);
        // The rollback of SQL that does not run must not be attached to earlier SQL that does.
        if (block.Code is null && MarkdownSqlReader.IsSqlLanguage(block.Language) && _lastCommand is { Code.IsSql: true })
            _lastCommand = block;
        if (block is not { Code: { IsMarkedShell: true } code })
            return block;
        if (block.Kind != MarkdownBlockKind.Ignored)
            block = ApplySection(block);
        if (block.Kind != MarkdownBlockKind.Ignored)
        {
            block = ClassifyCommand(block, code, introduction, condition);
            if (!code.IsSql)
                _ambiguities.TrackShellChanges(code.Script);
        }

        return _lastCommand = block;
    }

    /// <summary>Leaves a block out if its section does not run. Otherwise, adds the conditions of its sections.</summary>
    public MarkdownBlock ApplySection(MarkdownBlock block)
    {
        var isMarkedRun = block.Code is { IsMarkedRun: true };
        var path = block.Section.GetPath().ToList();
        if (named.Count > 0 && FindNamedSection(block) is null)
            return Ignore(block, "it is not under a heading listed in `entry_points`");
        if (!isMarkedRun && path.Select(s => s.IgnoreReason).FirstOrDefault(r => r is not null) is { } reason)
            return Ignore(block, reason);
        // The author wrote the questions that have answers. All other conditions are inferred, so `run` overrides them.
        var conditions = path.Select(s => s.Condition).OfType<MarkdownCondition>().Concat(block.Conditions);
        return block with { Conditions = [.. conditions.Where(c => !isMarkedRun || !c.Question.Answers.IsEmpty)] };
    }

    private MarkdownBlock ClassifyCommand(MarkdownBlock block, MarkdownCommandBlock code, string introduction, MarkdownCondition? condition)
    {
        if (code.IsRollback)
            return block;
        var manualReason = _ambiguities.IsInRemoteShell && MarkdownRunbookHeuristics.GetCommandLines(code.Script).All(l => l is "exit" or "logout")
            ? "it exits an interactive shell"
            : MarkdownRunbookHeuristics.GetManualOnlyReason(code.Script);
        if (manualReason is not null && !code.IsSql)
            return block with { Kind = MarkdownBlockKind.Manual, Reason = manualReason };
        if (code.IsMarkedRun || block.Kind == MarkdownBlockKind.Unclear)
            return block;
        if (!isSequential && MarkdownSectionClassifier.IsCommandList(block.Section))
            condition ??= new(new(block.Line, $"Run this command from \"{block.Section.Name}\"? {introduction}".Trim(), []) { IsFromParagraph = true });
        if (condition is not null && !block.Conditions.Contains(condition))
            block = block with { Conditions = block.Conditions.Add(condition) };
        return !code.IsSql && _ambiguities.FindAmbiguity(block, code, introduction) is { } ambiguity
            ? block with { Kind = MarkdownBlockKind.Unclear, Reason = ambiguity }
            : block;
    }

    private MarkdownBlock ClassifyRollback(MarkdownBlock block)
    {
        if (block.Code is { IsSql: true } && _lastCommand is not { Code.IsSql: true })
            return Ignore(block, "it is the rollback for SQL that does not run");
        if (_lastCommand is { Kind: MarkdownBlockKind.Ignored } ignored)
            return Ignore(block, $"it is the rollback for an ignored block (line {ignored.Line})");
        return _lastCommand is not null && FindNamedSection(_lastCommand) != FindNamedSection(block)
            ? block with { Kind = MarkdownBlockKind.Unclear, Reason = "move this rollback into the same section as the block that it rolls back" }
            : block;
    }

    private static MarkdownBlock ClassifyManualRollback(MarkdownBlock block, MarkdownBlock? previous) =>
        previous is { Kind: MarkdownBlockKind.Manual } ? block : Ignore(block, "a manual rollback must directly follow a manual step");

    private MarkdownSection? FindNamedSection(MarkdownBlock block) => named.Find(block.Section.IsWithin);

    private static MarkdownBlock Ignore(MarkdownBlock block, string reason) =>
        block with { Kind = MarkdownBlockKind.Ignored, Reason = reason, Conditions = [] };
}
