using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>A shell code block in a Markdown runbook: its script, and the step fields set in comments at the top of the block.</summary>
/// <param name="Mark">The source position at which the script starts.</param>
/// <param name="IsRollback">Whether the block is the rollback of the previous block.</param>
internal sealed partial record MarkdownCommandBlock(SourcePosition Mark, string Script, IReadOnlyList<RawField> Fields, bool IsRollback)
{
    private const string Prompt = "$ ";
    private const string RollbackMarker = "rollback";

    private static readonly string[] ShellLanguages = ["sh", "bash", "shell", "zsh", "console"];

    // Step fields that cannot be set in a comment, because Markdown runbooks express them in another way.
    private static readonly string[] ExcludedFields = ["command", "shell", "ask", "answers", "by", "id", "outputs", "use", "with", "steps",
        "open_points"];

    private static readonly string[] AllowedFields = [.. RunbookSchemaDefinition.Step.Fields.Select(f => f.Name).Except(ExcludedFields)];

    /// <summary>The host selectors from the block's <c># hosts:</c> comment, or empty if there is none.</summary>
    public IReadOnlyList<string> Hosts =>
    [
        .. Fields.Where(f => f.Name == "hosts")
            .SelectMany(f => f.Value is RawList list ? list.Items.OfType<RawScalar>().Select(s => s.Text) : [(f.Value as RawScalar)?.Text ?? ""]),
    ];

    public static List<string> GetLines(FencedCodeBlock block) => [.. block.Lines.Lines.Take(block.Lines.Count).Select(l => l.Slice.ToString())];

    /// <summary>Parses a fenced code block as commands. Returns null if the block is only text.</summary>
    /// <param name="allowUntagged">Whether to accept a block that has no language tag but contains <c>$</c> prompts.</param>
    public static MarkdownCommandBlock? FromCodeBlock(FencedCodeBlock block, RunbookProblemCollector problems, bool allowUntagged = false)
    {
        var lines = GetLines(block);
        var hasPrompts = lines.Exists(l => l.StartsWith(Prompt, StringComparison.Ordinal));
        if (!ShellLanguages.Contains(block.Info) && !(allowUntagged && hasPrompts && block.Info is null or ""))
            return null;
        var mark = new SourcePosition(block.Line + 2, 1);
        // If the block has prompts, only the text after a prompt is a command. The other lines are sample output.
        if (hasPrompts)
            lines = [.. ExtractPromptCommands(lines)];
        else if (block.Info == "console")
            return null;
        var fields = new List<RawField>();
        var (index, isRollback) = (0, false);
        for (; index < lines.Count && FieldCommentRegex().Match(lines[index]) is { Success: true } option; index++)
        {
            var (name, position) = (option.Groups["name"].Value, mark with { Line = mark.Line + index });
            if (name == RollbackMarker && !option.Groups["value"].Success)
                isRollback = true;
            else if (option.Groups["value"].Success && AllowedFields.Contains(name))
                ParseFieldComment(lines[index][(lines[index].IndexOf(name, StringComparison.Ordinal))..], position, fields, problems);
            else if (SpellingSuggester.FindClosestMatch(name, [.. AllowedFields, RollbackMarker]) is { } suggestion)
                problems.Add(position, "steps", $"{name} is not a step field. Did you mean {suggestion}?");
            else
                break;
        }

        var script = string.Join('\n', lines.Skip(index)).Trim('\n');
        return script.Trim().Length == 0 && !isRollback
            ? null
            : new MarkdownCommandBlock(mark with { Line = mark.Line + index }, script, fields, isRollback);
    }

    /// <summary>
    /// Returns the manual rollback instructions from a plain text block that starts with <c># rollback</c>, or null for any other block.
    /// </summary>
    public static string? GetManualRollbackText(FencedCodeBlock block) =>
        block.Info is null or "" or "text" && GetLines(block) is [var first, .. var rest]
            && FieldCommentRegex().Match(first) is { Success: true } option
        && option.Groups["name"].Value == RollbackMarker && !option.Groups["value"].Success
        && string.Join('\n', rest).Trim() is { Length: > 0 } instructions
            ? instructions
            : null;

    /// <summary>Returns the commands that follow <c>$</c> prompts, including comments and lines continued with a backslash.</summary>
    private static IEnumerable<string> ExtractPromptCommands(List<string> lines)
    {
        var isContinued = false;
        foreach (var line in lines)
        {
            var isPrompt = line.StartsWith(Prompt, StringComparison.Ordinal);
            if (isPrompt || isContinued || line.StartsWith("# ", StringComparison.Ordinal))
                yield return isPrompt ? line[Prompt.Length..] : line;
            isContinued = (isPrompt || isContinued) && line.EndsWith('\\');
        }
    }

    private static void ParseFieldComment(string yaml, SourcePosition position, List<RawField> fields, RunbookProblemCollector problems)
    {
        var yamlProblems = new RunbookProblemCollector();
        if (RunbookDialect.ReadYaml(yaml, yamlProblems) is RawMap map)
            fields.AddRange(((RawMap)RawNodeFactory.OffsetPositions(map, position)).Fields);
        else
            problems.Add(position, "steps", yamlProblems.HasProblems ? yamlProblems.ToSortedList()[0].Message : "Expected `name: value`.");
    }

    [GeneratedRegex(@"^#\s*(?<name>[a-z_]+)\s*(:\s+(?<value>\S.*))?$", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex FieldCommentRegex();
}
