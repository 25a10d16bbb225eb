using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Notebooks;

namespace Cavra.Actors.Policy.Pages;

/// <summary>The text of one step in a runbook draft.</summary>
/// <param name="Heading">The step's heading, or empty to use the command.</param>
internal sealed record DraftStep(string Heading, string Shell, string Script)
{
    /// <summary>The paragraph that introduced the command in the investigation's document.</summary>
    public string? Introduction { get; init; }

    /// <summary>Step fields, as comments for the top of the code block.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];
}

/// <summary>Describes the commands that ran in guided mode, using the headings and text of the investigation's document.</summary>
internal sealed class DraftBlockCatalog(RunbookDraftSource source)
{
    private const int MaxIntroductionLength = 1000;

    private readonly List<NotebookCell> _cells = [.. NotebookBuilder.Build(source.Page ?? "", new(), new([])).Cells];

    /// <summary>Returns the step for a command, or null if the command did not run for a block.</summary>
    public DraftStep? Describe(DraftCommand command, DraftPlaceholderExtractor extractor)
    {
        if (command is not { Block: { } block, Text: { } text })
            return null;
        var index = _cells.FindIndex(c => c.Block?.Id == block.Id);
        var paragraph = index > 0 && _cells[index - 1] is { Block: null } before ? before.Text.Split("\n\n")[^1].Trim() : "";
        // A runbook gets a secret from a credential, because the answers to its questions are stored unencrypted.
        var credentials = source.SecretVariables.Where(name => text.Contains("$" + name, StringComparison.Ordinal) || text.Contains("${" + name, StringComparison.Ordinal))
            .Select(name => $"{{id: {CreateCredentialId(name)}, env: {name}}}").ToList();
        return new(index < 0 ? "" : _cells[index].Block!.Heading, block.Shell, extractor.ApplyTemplate(block.Template, text))
        {
            Introduction = paragraph is { Length: > 0 and <= MaxIntroductionLength } and not ['#', ..] && !HasCodeBlock(paragraph) ? paragraph : null,
            Options = credentials.Count == 0 ? [] : [$"# credentials: [{string.Join(", ", credentials)}]"],
        };
    }

    private static bool HasCodeBlock(string text) => text.Contains("```", StringComparison.Ordinal) || text.Contains("~~~", StringComparison.Ordinal);

    private static string CreateCredentialId(string variable) =>
        "cred-" + variable.Replace("input_", "", StringComparison.Ordinal).Trim('_').Replace('_', '-').ToLowerInvariant();
}
