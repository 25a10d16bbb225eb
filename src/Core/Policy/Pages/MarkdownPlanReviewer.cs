using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Reports the assumptions behind the plan of a Markdown runbook. The reader cannot understand prose, so a block is reported unless its
/// structure or its author confirms the assumption. Warnings never change the plan.
/// </summary>
public static partial class MarkdownPlanReviewer
{
    private const int MaxCheckedVariables = 10;
    private const int MaxQuoteLength = 44;
    private const int MaxTextLength = 4000;

    /// <summary>Returns one warning for each kind of assumption, or none if the document is not a runbook or is marked as reviewed.</summary>
    /// <param name="maxListed">The maximum number of lines that one warning lists.</param>
    public static ImmutableArray<RunbookProblem> FindWarnings(string text, int maxListed = 10)
    {
        if (!MarkdownRunbookParser.IsRunbook(text) || MarkdownPageReader.Read(text) is not { Fields: { } fields } page
            || fields[MarkdownRunbookParser.ReviewedField] is RawScalar { Text: "true" or "True" or "TRUE" })
            return [];
        var code = page.Blocks.Where(b => b.Command is not null).ToList();
        var commands = code.FindAll(b => b is { Kind: MarkdownBlockKind.Command, Code.IsMarkedRun: false });
        // A rollback shows that the author considered the block's effect. A setting such as a timeout does not.
        var unprepared = commands.FindAll(b => !HasRollback(code, b));
        Assumption[] assumptions =
        [
            new(page.Blocks, b => DescribeOmission(page, b), "Some commands or code blocks in the document are not part of the plan",
                "To run a command, put it in a ```sh block. To leave a code block out, add `ignore` after its language"),
            new(FindSkippedInstructions(page), b => b.Text,
                "Some sections appear to contain instructions but have no steps, so a run skips them", "To make an instruction a manual step, write it as a numbered item"),
            new(page.Blocks.Where(b => b is { Kind: MarkdownBlockKind.Manual, Command: null }).DistinctBy(b => b.ItemGroup), DescribeExplanation,
                "Some numbered lists look like explanations, but they will become manual steps", "To keep a list as documentation, use bullets"),
            new(fields["hosts"] is null ? commands.Where(b => !b.Code!.Fields.Any(f => f.Name is "hosts" or "connector")) : [],
                b => b.Code!.IsSql ? null : MarkdownTargetTracker.FindMachineDependency(b.Command!),
                "Some commands may need a specific machine or its files, but they will run in an empty sandbox on the worker",
                "To run them on a host, add `hosts:` under `runbook:` or `# hosts:` at the top of the block"),
            new(unprepared, FindSpecificValue,
                "Some values look like examples, but they will be used exactly as written", "Replace each example with a placeholder, such as <name>"),
            new(commands, b => b.Code!.IsSql ? null : FindUnsetVariable(fields, code, b),
                "Some variables are not set by an earlier block, so a step may fail", "Set each variable in an earlier block, or replace it with a placeholder"),
            new(unprepared, b => DescribeInstructionToEdit(b.Introduction),
                "The document says to edit some commands, but they will run exactly as written", "Replace the values that need editing with placeholders, such as <name>"),
            new(code.Where(b => b.Kind is MarkdownBlockKind.Command or MarkdownBlockKind.Rollback), b => TypographyDetector.FindCharacter(b.Command!),
                "Some commands contain characters that the shell treats as ordinary letters", "Replace them with ASCII spaces, quotes and hyphens"),
            new(unprepared.Where(b => !IsConfirmedByOperator(b) && !HasField(b, "when")), DescribeChange,
                "Some commands may make changes. They will run in document order, and the operator is not asked whether each one applies",
                "If a command is optional or an alternative, start the sentence that introduces it with \"If\" or \"Optionally\""),
        ];
        return [.. assumptions.Select(a => CreateWarning(a, maxListed)).OfType<RunbookProblem>()];
    }

    private static RunbookProblem? CreateWarning(Assumption assumption, int maxListed)
    {
        var found = assumption.Blocks.Select(b => (b.Line, Text: assumption.Describe(b))).Where(b => b.Text is not null).ToList();
        var places = found.Take(maxListed).Select(b => string.Create(
            CultureInfo.InvariantCulture, $"line {b.Line} ({MarkdownText.Truncate(b.Text!.ReplaceLineEndings(" "), MaxQuoteLength)})"));
        var rest = found.Count > maxListed ? string.Create(CultureInfo.InvariantCulture, $" and {found.Count - maxListed} more") : "";
        return found.Count == 0 ? null : new(found[0].Line, 1, "",
            $"{assumption.Summary}: {string.Join(", ", places)}{rest}. {assumption.Fix}. If the plan is correct, set `reviewed: true` under `runbook:`.");
    }

    private static bool HasRollback(List<MarkdownBlock> code, MarkdownBlock block) =>
        HasField(block, "rollback") || code.Find(b => b.Line > block.Line) is { Kind: MarkdownBlockKind.Rollback, Command.Length: > 0 };

    // In SQL, a word in capitals is a keyword.
    private static string? FindSpecificValue(MarkdownBlock block) => MarkdownExampleValueFinder.FindSpecificValues(block.Command!)
        .FirstOrDefault(value => !block.Code!.IsSql || !value.All(c => char.IsAsciiLetterUpper(c) || c == '_'));

    private static bool HasField(MarkdownBlock block, string name) => block.Code!.Fields.Any(f => f.Name == name);

    // A question about a whole section does not show the operator each of its commands.
    private static bool IsConfirmedByOperator(MarkdownBlock block) =>
        block.Conditions is [.., { Question: var question }] && (!question.Answers.IsEmpty || question.Text == block.Introduction);

    private static string? DescribeChange(MarkdownBlock block)
    {
        if (block.Code!.IsSql)
            return MarkdownSqlReader.IsQuery(block.Command!) ? null : GetFirstLine(block.Command!);
        var command = AdHocRunbookBuilder.ToStepCommand(MarkdownValueResolver.InsertSampleValues(block.Command!));
        return ReadOnlyStepAnalyzer.AppearsReadOnly(command, PolicyData.Default, isOnHosts: true) ? null : GetFirstLine(block.Command!);
    }

    // An unset variable in upper case is an error. One in lower case may belong to another language, such as awk or jq.
    private static string? FindUnsetVariable(RawMap fields, List<MarkdownBlock> code, MarkdownBlock block) =>
        LowerCaseVariableRegex.Matches(block.Command!).Select(m => m.Groups["name"].Value).Where(name => name.Length > 0).Distinct()
            .Take(MaxCheckedVariables)
            .Except(MarkdownValueResolver.GetCredentialVariables(fields, block.Code))
            .FirstOrDefault(name => !code.Exists(b => b.Line <= block.Line && b.Kind == MarkdownBlockKind.Command
                && MarkdownValueResolver.IsAssignedInScript(b.Command!, name))) is { } unset ? "$" + unset : null;

    private static string? DescribeExplanation(MarkdownBlock item) =>
        MarkdownText.GetFirstSentence(item.Text[(item.Text.IndexOf(' ', StringComparison.Ordinal) + 1)..]) is var sentence
        && MarkdownSectionClassifier.StartsWithInstruction(sentence) ? null : sentence;

    private static string? DescribeInstructionToEdit(string introduction) =>
        EditInstructionRegex().Match(introduction) is { Success: true } match ? $"\"{match.Value}\"" : null;

    private static string? DescribeOmission(MarkdownPage page, MarkdownBlock block)
    {
        if (block.IsMarkedIgnore || !IsInEntryPoint(page, block))
            return null;
        return block switch
        {
            { Kind: MarkdownBlockKind.Ignored, Command: { } command } => GetFirstLine(command),
            { Kind: MarkdownBlockKind.Ignored, CodeBlockLine: not null, IsInManualItem: false } when !IsIllustration(block) =>
                GetFirstLine(block.Text),
            { Kind: MarkdownBlockKind.Text } => InlineCodeRegex.Matches(MarkdownText.Truncate(block.Text, MaxTextLength))
                .Select(m => m.Groups["code"].Value).FirstOrDefault(IsInlineCommand),
            _ => null,
        };
    }

    private static bool IsInlineCommand(string code) => code.Contains(' ', StringComparison.Ordinal)
        && (ShellLineClassifier.StartsWithKnownProgram(code.TrimStart('$'))
            || (char.IsAsciiLetterLower(code[0]) && ShellLineClassifier.HasOption(code)));

    private static bool IsIllustration(MarkdownBlock block) =>
        block.IsSampleOutput || OutputIntroductionRegex().IsMatch(block.Introduction) || GetFirstLine(block.Text).Length == 0
        || block.Language is "note" or "tip" or "warning" or "important" or "caution" or "admonition" or "seealso" or "figure" or "image" or "mermaid";

    private static bool IsInEntryPoint(MarkdownPage page, MarkdownBlock block) =>
        page.EntryPoints.IsEmpty || page.EntryPoints.SelectMany(e => e.Sections).Any(block.Section.IsWithin);

    private static IEnumerable<MarkdownBlock> FindSkippedInstructions(MarkdownPage page)
    {
        HashSet<MarkdownSection> FindSections(Func<MarkdownBlockKind, bool> contains) =>
            [.. page.Blocks.Where(b => contains(b.Kind)).Select(b => b.Section).Distinct().SelectMany(section => section.GetPath())];
        var skipped = FindSections(kind => kind == MarkdownBlockKind.Text);
        skipped.ExceptWith(FindSections(kind => kind is not (MarkdownBlockKind.Heading or MarkdownBlockKind.Text or MarkdownBlockKind.Ignored)));
        return page.Blocks.Where(b => b.Kind == MarkdownBlockKind.Heading && skipped.Contains(b.Section) && IsInEntryPoint(page, b)
            && MarkdownSectionClassifier.IsInstruction(b.Section));
    }

    private static string GetFirstLine(string text) => MarkdownRunbookHeuristics.GetCommandLines(text).FirstOrDefault() ?? "";

    /// <param name="Describe">Returns what to quote from a block, or null if the assumption does not apply to the block.</param>
    private sealed record Assumption(IEnumerable<MarkdownBlock> Blocks, Func<MarkdownBlock, string?> Describe, string Summary, string Fix);

    [GeneratedRegex(
        @"\b(replac(e|ing)|substitut(e|ing)|adjust(ing)?|adapt|fill in|as appropriate|accordingly|assum(e|es|ing)|(in|for) (this|the following) example)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EditInstructionRegex();

    [GeneratedRegex(
        @"\b(outputs?|response|errors?|(should|will) see|messages?|logs?)\b[^.]{0,40}$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OutputIntroductionRegex();

    private static BoundedRegex LowerCaseVariableRegex => field ??= new(
        @"'[^']*'|(?<!\\)\$\{?(?<name>[a-z]\w*)(?![\w:+-])", RegexOptions.ExplicitCapture);

    private static BoundedRegex InlineCodeRegex => field ??= new("(?<!`)`(?<code>[^`]{1,500})`(?!`)", RegexOptions.ExplicitCapture);
}
