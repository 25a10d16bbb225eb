using System.Text.RegularExpressions;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>A shell code block in a Markdown runbook: its script, and the step fields set in comments at the top of the block.</summary>
/// <param name="Mark">The source position at which the script starts.</param>
/// <param name="IsRollback">Whether the block is the rollback of the previous block.</param>
internal sealed record MarkdownCommandBlock(SourcePosition Mark, string Script, IReadOnlyList<RawField> Fields, bool IsRollback)
{
    private const string RollbackMarker = "rollback";

    // Step fields that cannot be set in a comment, because Markdown runbooks express them in another way.
    private static readonly string[] ExcludedFields = ["command", "sql", "shell", "ask", "answers", "by", "id", "outputs", "use", "with", "steps",
        "open_points", "terminal"];

    private static readonly string[] AllowedFields = [.. RunbookSchemaDefinition.Step.Fields.Select(f => f.Name).Except(ExcludedFields)];

    /// <summary>The host selectors from the block's <c># hosts:</c> comment, or empty if there is none.</summary>
    public IReadOnlyList<string> Hosts =>
    [
        .. Fields.Where(f => f.Name == "hosts")
            .SelectMany(f => f.Value is RawList list ? list.Items.OfType<RawScalar>().Select(s => s.Text) : [(f.Value as RawScalar)?.Text ?? ""]),
    ];

    public required ShellTranscript Transcript { get; init; }

    /// <summary>The shell that runs the block: <c>sh</c>, <c>bash</c> or <c>zsh</c>. A block whose fence names no shell runs in bash.</summary>
    public string Shell { get; init; } = "bash";

    public bool IsSql => Shell == CommandBlock.SqlShell;

    /// <summary>The errors in the step fields. They matter only if the block becomes a step.</summary>
    public required IReadOnlyList<RunbookProblem> Problems { get; init; }

    /// <summary>Whether the block's language is a shell or a terminal session.</summary>
    public bool IsMarkedShell { get; init; }

    /// <summary>Whether the author wrote <c>run</c> after the language, to state that the block is a step as written.</summary>
    public bool IsMarkedRun { get; init; }

    /// <summary>Parses the lines of a code block as commands.</summary>
    public static MarkdownCommandBlock Parse(List<string> content, int firstLine)
    {
        var (mark, transcript, problems) = (new SourcePosition(firstLine, 1), new ShellTranscript(content, firstLine), new RunbookProblemCollector());
        var lines = transcript.Lines;
        var fields = new List<RawField>();
        var (index, isRollback) = (0, false);
        for (; index < lines.Count && FieldCommentRegex.Match(lines[index]) is { Success: true } option; index++)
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
        return new(mark with { Line = mark.Line + index }, script, fields, isRollback)
        {
            Transcript = transcript,
            Problems = problems.ToSortedList(),
        };
    }

    /// <summary>
    /// Returns the manual rollback instructions from a plain text block that starts with <c># rollback</c>, or null for any other block.
    /// </summary>
    public static string? GetManualRollbackText(List<string> lines) =>
        lines is [var first, .. var rest] && FieldCommentRegex.Match(first) is { Success: true } option
        && option.Groups["name"].Value == RollbackMarker && !option.Groups["value"].Success
        && string.Join('\n', rest).Trim() is { Length: > 0 } instructions
            ? instructions
            : null;

    private static void ParseFieldComment(string yaml, SourcePosition position, List<RawField> fields, RunbookProblemCollector problems)
    {
        var yamlProblems = new RunbookProblemCollector();
        if (RunbookDialect.ReadYaml(yaml, yamlProblems) is RawMap map)
            fields.AddRange(((RawMap)RawNodeFactory.OffsetPositions(map, position)).Fields);
        else
            problems.Add(position, "steps", yamlProblems.HasProblems ? yamlProblems.ToSortedList()[0].Message : "Expected `name: value`.");
    }

    private static BoundedRegex FieldCommentRegex => field ??= new(@"^#\s*(?<name>[a-z_]+)\s*(:\s+(?<value>\S.*))?$", RegexOptions.ExplicitCapture);
}
