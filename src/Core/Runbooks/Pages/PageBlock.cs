using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>A shell code block in a Markdown runbook: its script, and the step fields set in comments at the top of the block.</summary>
/// <param name="Mark">The source position at which the script starts.</param>
/// <param name="IsRollback">Whether the block is the rollback of the previous block.</param>
internal sealed partial record PageBlock(Mark Mark, string Script, IReadOnlyList<RawField> Fields, bool IsRollback)
{
    private const string Prompt = "$ ";
    private const string Rollback = "rollback";

    private static readonly string[] Shells = ["sh", "bash", "shell", "zsh", "console"];

    // Step fields that cannot be set in a comment, because Markdown runbooks express them in another way.
    private static readonly string[] NotHere = ["command", "shell", "ask", "answers", "by", "id", "outputs", "use", "with", "steps", "open_points"];

    private static readonly string[] Names = [.. RunbookShapes.Step.Fields.Select(f => f.Name).Except(NotHere)];

    /// <summary>The host selectors from the block's <c># hosts:</c> comment, or empty if there is none.</summary>
    public IReadOnlyList<string> Hosts =>
    [
        .. Fields.Where(f => f.Name == "hosts")
            .SelectMany(f => f.Value is RawList list ? list.Items.OfType<RawScalar>().Select(s => s.Text) : [(f.Value as RawScalar)?.Text ?? ""]),
    ];

    public static List<string> Lines(FencedCodeBlock block) => [.. block.Lines.Lines.Take(block.Lines.Count).Select(l => l.Slice.ToString())];

    /// <summary>Parses a fenced code block as commands. Returns null if the block is only text.</summary>
    /// <param name="takesUnmarked">Whether to accept a block that has no language tag but contains <c>$</c> prompts.</param>
    public static PageBlock? Of(FencedCodeBlock block, ProblemList problems, bool takesUnmarked = false)
    {
        var lines = Lines(block);
        var hasPrompts = lines.Exists(l => l.StartsWith(Prompt, StringComparison.Ordinal));
        if (!Shells.Contains(block.Info) && !(takesUnmarked && hasPrompts && block.Info is null or ""))
            return null;
        var mark = new Mark(block.Line + 2, 1);
        // If the block has prompts, only the text after a prompt is a command. The other lines are sample output.
        if (hasPrompts)
            lines = [.. Typed(lines)];
        else if (block.Info == "console")
            return null;
        var fields = new List<RawField>();
        var (at, isRollback) = (0, false);
        for (; at < lines.Count && Option().Match(lines[at]) is { Success: true } option; at++)
        {
            var (name, place) = (option.Groups["name"].Value, mark with { Line = mark.Line + at });
            if (name == Rollback && !option.Groups["value"].Success)
                isRollback = true;
            else if (option.Groups["value"].Success && Names.Contains(name))
                Take(lines[at][(lines[at].IndexOf(name, StringComparison.Ordinal))..], place, fields, problems);
            else if (NearMiss.Find(name, [.. Names, Rollback]) is { } near)
                problems.Add(place, "steps", $"{name} is not a step field. Did you mean {near}?");
            else
                break;
        }

        var script = string.Join('\n', lines.Skip(at)).Trim('\n');
        return script.Trim().Length == 0 && !isRollback ? null : new PageBlock(mark with { Line = mark.Line + at }, script, fields, isRollback);
    }

    /// <summary>
    /// Returns the manual rollback instructions from a plain text block that starts with <c># rollback</c>, or null for any other block.
    /// </summary>
    public static string? WayBackByHand(FencedCodeBlock block) =>
        block.Info is null or "" or "text" && Lines(block) is [var first, .. var rest] && Option().Match(first) is { Success: true } option
        && option.Groups["name"].Value == Rollback && !option.Groups["value"].Success && string.Join('\n', rest).Trim() is { Length: > 0 } words
            ? words
            : null;

    /// <summary>Returns the commands that follow <c>$</c> prompts, including comments and lines continued with a backslash.</summary>
    private static IEnumerable<string> Typed(List<string> lines)
    {
        var goesOn = false;
        foreach (var line in lines)
        {
            var isPrompt = line.StartsWith(Prompt, StringComparison.Ordinal);
            if (isPrompt || goesOn || line.StartsWith("# ", StringComparison.Ordinal))
                yield return isPrompt ? line[Prompt.Length..] : line;
            goesOn = (isPrompt || goesOn) && line.EndsWith('\\');
        }
    }

    private static void Take(string yaml, Mark place, List<RawField> fields, ProblemList problems)
    {
        var own = new ProblemList();
        if (RunbookDialect.ReadYaml(yaml, own) is RawMap map)
            fields.AddRange(((RawMap)Raw.Moved(map, place)).Fields);
        else
            problems.Add(place, "steps", own.Any ? own.ToList()[0].Message : "Expected `name: value`.");
    }

    [GeneratedRegex(@"^#\s*(?<name>[a-z_]+)\s*(:\s+(?<value>\S.*))?$", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Option();
}
