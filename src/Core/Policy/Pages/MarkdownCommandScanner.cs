using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Reports what each code block and numbered item of a Markdown document becomes. <see cref="MarkdownPageReader"/> decides that. This class
/// adds whether a command is read-only, and advice for the author.
/// </summary>
public static class MarkdownCommandScanner
{
    private const string RollbackNote = "rollback of the previous step";

    /// <summary>Returns whether a Markdown document declares itself a runbook, even if it is not a valid one.</summary>
    public static bool IsRunbook(string text) => MarkdownRunbookParser.IsRunbook(text);

    /// <summary>Scans a Markdown document. Returns no findings if the document has too many headings and blocks.</summary>
    /// <param name="text">The document, with or without front matter.</param>
    /// <param name="policy">The policy that determines which commands are read-only. Defaults to the built-in policy.</param>
    public static ImmutableArray<PageFinding> Scan(string text, PolicyData? policy = null)
    {
        var page = MarkdownPageReader.Read(text);
        var collector = new FindingCollector(policy ?? PolicyData.Default, IsRunbook(text), page?.Fields);
        var blocks = page?.Blocks ?? [];
        return [.. blocks.Where(b => b.Kind is not (MarkdownBlockKind.Heading or MarkdownBlockKind.Text)).Select(collector.CreateFinding)];
    }

    private sealed class FindingCollector(PolicyData policy, bool isRunbook, RawMap? fields)
    {
        private readonly HashSet<string> _assignedVariables = new(StringComparer.Ordinal);
        private readonly HashSet<string> _sampleOutputTokens = new(StringComparer.Ordinal);

        public PageFinding CreateFinding(MarkdownBlock block)
        {
            var (kind, reason) = ClassifyBlock(block);
            if (kind is not (PageFindingKind.Text or PageFindingKind.Instruction))
                _assignedVariables.UnionWith(MarkdownValueResolver.GetAssignedVariables(block.Command ?? ""));
            if (block.CodeBlockLine is not null)
                RecordSampleOutput(block.Text.Split('\n').Except(block.Command?.Split('\n') ?? [], StringComparer.Ordinal)
                    .Where(line => block.Command is null || !line.TrimStart().StartsWith("$ ", StringComparison.Ordinal)));
            return new(block.Line, block.Section.Name, kind, block.Command ?? block.Text)
            {
                Why = reason,
                Hosts = block.Hosts,
                Needs = kind is PageFindingKind.Instruction or PageFindingKind.Text
                    ? []
                    : [.. block.Placeholders.Where(p => !p.IsGuessed).Select(p => p.Text.Trim('<', '>')).Distinct(StringComparer.Ordinal)],
            };
        }

        private (PageFindingKind Kind, string? Why) ClassifyBlock(MarkdownBlock block) => block switch
        {
            { Kind: MarkdownBlockKind.Unclear } => (PageFindingKind.Question, block.Reason),
            { Kind: MarkdownBlockKind.Manual } => (PageFindingKind.Instruction, JoinNotes(DescribeConditions(block), block.Reason)),
            { Kind: MarkdownBlockKind.Rollback, Command: null } => (PageFindingKind.Instruction, RollbackNote),
            { Kind: MarkdownBlockKind.Ignored, Code.IsSql: true } => (PageFindingKind.Text, block.Reason),
            { Code.IsSql: true, Command: { } sql } => (
                MarkdownSqlReader.IsQuery(sql) ? PageFindingKind.Reads : PageFindingKind.Changes,
                block.Kind == MarkdownBlockKind.Rollback ? RollbackNote : DescribeConditions(block)),
            { Kind: not MarkdownBlockKind.Ignored, Command: { } script } => ClassifyCommand(block, script),
            // An investigation offers a person the commands that a runbook would leave out.
            { Command: { } script, Code: { IsMarkedShell: true } or { Transcript.HasPrompts: true } } when !isRunbook =>
                MarkdownRunbookHeuristics.GetManualOnlyReason(script) is { } manualReason
                    ? (PageFindingKind.Instruction, manualReason)
                    : (block.Code!.IsMarkedShell ? PageFindingKind.Question : ClassifyCommand(block, script).Kind,
                        JoinNotes(block.Reason, FindAdvice(block, script))),
            _ => (PageFindingKind.Text, block.Reason),
        };

        private (PageFindingKind Kind, string? Why) ClassifyCommand(MarkdownBlock block, string script)
        {
            var notes = JoinNotes(DescribeConditions(block), FindAdvice(block, script));
            // Without front matter there is no plan that would ask, so the person who runs the command must check.
            if (!isRunbook && notes is not null)
                return (PageFindingKind.Question, notes);
            var isReadOnly = ReadOnlyStepAnalyzer.IsCommandReadOnly(
                AdHocRunbookBuilder.ToStepCommand(isRunbook ? MarkdownValueResolver.InsertSampleValues(script)
                    : MarkdownPlaceholderParser.Replace(script, name => name)), policy);
            return (isReadOnly ? PageFindingKind.Reads : PageFindingKind.Changes,
                JoinNotes(block.Kind == MarkdownBlockKind.Rollback ? RollbackNote : null, notes));
        }

        private string? DescribeConditions(MarkdownBlock block) =>
            block.Kind == MarkdownBlockKind.Rollback ? null : JoinNotes([.. block.Conditions.Select(DescribeCondition)]);

        private string? DescribeCondition(MarkdownCondition condition)
        {
            var text = MarkdownText.Truncate(condition.Question.Text.ReplaceLineEndings(" ").TrimEnd(':'), MarkdownText.MaxNameLength);
            if (!isRunbook && !condition.Question.IsFromParagraph)
                return null;
            if (!condition.Question.Answers.IsEmpty)
                return $"runs if the answer to \"{text}\" is \"{condition.Answer}\"";
            return JoinNotes(
                isRunbook ? $"asks for confirmation first: {text}" : $"check whether this condition applies: {text}",
                MarkdownRunbookHeuristics.DescribesRollback(text) && condition.Question.IsFromParagraph
                    ? "if this is a rollback, add `# rollback` at the top of the block"
                    : null);
        }

        private string? FindAdvice(MarkdownBlock block, string script)
        {
            var knownVariables = _assignedVariables.Concat(MarkdownValueResolver.GetCredentialVariables(fields, block.Code)).ToList();
            if (MarkdownRunbookHeuristics.FindLikelyPlaceholder(MarkdownPlaceholderParser.Replace(script, _ => "value")) is { } placeholder)
                return $"{placeholder} looks like a placeholder; write <{MarkdownRunbookHeuristics.SuggestInputName(placeholder)}>";
            if (FindExampleValue(script) is { } example)
                return $"{example} appears in sample output in this document; if it is an example value, write <{MarkdownRunbookHeuristics.SuggestInputName(example)}>";
            if (MarkdownValueResolver.FindUnsetVariable(script, knownVariables) is { } unsetVariable)
                return $"${unsetVariable} is not set in an earlier block; set it before this block, "
                    + $"or replace it with the placeholder <{unsetVariable.ToLowerInvariant()}> to make it an input";
            if (MarkdownRunbookHeuristics.SudoRegex.Match(script) is not { Success: true } sudo)
                return null;
            var account = sudo.Groups["account"] is { Success: true } accountGroup ? accountGroup.Value : "root";
            return MarkdownRunbookHeuristics.RemoteSudoRegex.IsMatch(script)
                ? "this command connects to another host; move it to its own block and add `# hosts:` and `# become:` at the top"
                : $"replace sudo with `# become: {account}` at the top of the block";
        }

        private static string? JoinNotes(params string?[] notes) => string.Join("; ", notes.OfType<string>()) is { Length: > 0 } text ? text : null;

        // Finds a token that also appears in sample output, such as an ID or a device name from the author's machine.
        private string? FindExampleValue(string script) =>
            TokenRegex.Matches(script).Select(m => m.Value)
                .FirstOrDefault(t => t.Any(char.IsAsciiDigit) && t.Length > 4 && _sampleOutputTokens.Contains(t));

        private void RecordSampleOutput(IEnumerable<string> output)
        {
            foreach (var line in output)
                _sampleOutputTokens.UnionWith(TokenRegex.Matches(line).Select(m => m.Value));
        }
    }

    private static BoundedRegex TokenRegex => field ??= new(@"[A-Za-z0-9_./:-]{3,}");
}
