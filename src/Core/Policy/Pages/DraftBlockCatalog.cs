using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>The text of one step in a runbook draft.</summary>
/// <param name="Heading">The step's heading, or empty to use the command.</param>
internal sealed record DraftStep(string Heading, string Shell, string Script)
{
    /// <summary>The paragraph that introduced the command in the investigation's document.</summary>
    public string? Introduction { get; init; }

    /// <summary>The conditions under which the investigation's document says to run the command.</summary>
    public IReadOnlyList<string> Conditions { get; init; } = [];

    /// <summary>Step fields, as comments for the top of the code block.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];
}

/// <summary>Describes the commands that ran in guided mode, using the headings and text of the investigation's document.</summary>
internal sealed class DraftBlockCatalog(RunbookDraftSource source, DraftConditionFinder conditions)
{
    private const int MaxIntroductionLength = 1000;
    private const string MissingBlockNote = "This command is from an earlier version of the document. Check whether it had a condition.";

    private readonly List<NotebookCell> _cells = [.. NotebookBuilder.Build(source.Page ?? "", new(), new([])).Cells];

    /// <summary>Returns the step for a command, or null if the command did not run for a block.</summary>
    public DraftStep? Describe(DraftCommand command, DraftPlaceholderExtractor extractor)
    {
        if (command is not { Block: { } block, Text: { } text })
            return null;
        var index = _cells.FindIndex(c => c.Block?.Id == block.Id);
        var cell = index < 0 ? null : _cells[index];
        // A user can replace a block's command with an unrelated one, which the document's text does not describe.
        var isDescribed = cell is not null && (MarkdownRunbookHeuristics.GetCommandLines(block.Template).Contains(GetFirstLine(cell.Block!.Template))
            || GetFirstLine(text).Split(' ')[0] == GetFirstLine(cell.Block.Template).Split(' ')[0]);
        var paragraph = isDescribed && index > 0 && _cells[index - 1] is { Block: null } before ? before.Text.Split("\n\n")[^1].Trim() : "";
        // A runbook gets a secret from a credential, because the answers to its questions are stored unencrypted.
        var credentials = source.SecretVariables.Where(name => text.Contains("$" + name, StringComparison.Ordinal) || text.Contains("${" + name, StringComparison.Ordinal))
            .Select(name => $"{{id: {DraftText.FormatYaml(CreateCredentialId(name))}, env: {DraftText.FormatYaml(name)}}}").ToList();
        return new(isDescribed ? cell!.Block!.Heading : "", block.Shell, extractor.ApplyTemplate(block.Template, text))
        {
            Introduction = cell is null ? MissingBlockNote
                : paragraph is { Length: > 0 and <= MaxIntroductionLength } and not ['#', ..] && !HasCodeBlock(paragraph) ? paragraph : null,
            Conditions = cell is null ? [] : conditions.FindConditions(cell.Line),
            Options = credentials.Count == 0 ? [] : [$"# credentials: [{string.Join(", ", credentials)}]"],
        };
    }

    private static string GetFirstLine(string script) => MarkdownRunbookHeuristics.GetCommandLines(script).FirstOrDefault() ?? "";

    private static bool HasCodeBlock(string text) => text.Contains("```", StringComparison.Ordinal) || text.Contains("~~~", StringComparison.Ordinal);

    private static string CreateCredentialId(string variable) =>
        "cred-" + variable.Replace("input_", "", StringComparison.Ordinal).Trim('_').Replace('_', '-').ToLowerInvariant();
}
