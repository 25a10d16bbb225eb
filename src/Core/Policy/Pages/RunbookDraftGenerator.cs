using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>A command that was run during an investigation, as the user typed it.</summary>
/// <param name="Text">The command text, or null if a stored runbook was run instead.</param>
/// <param name="Hosts">The host names and selectors, as typed.</param>
public sealed record DraftCommand(string? Text, ImmutableArray<string> Hosts)
{
    /// <summary>The stored runbook that ran instead of a command.</summary>
    public string? Runbook { get; init; }

    /// <summary>The Kubernetes cluster that the command used.</summary>
    public string? Cluster { get; init; }

    /// <summary>The namespace that the command was limited to.</summary>
    public string? Namespace { get; init; }

    /// <summary>The user that the command ran as.</summary>
    public string? Become { get; init; }

    /// <summary>The command that rolls this command back.</summary>
    public string? Rollback { get; init; }

    /// <summary>The reason why the command has no rollback.</summary>
    public string? NoRollbackReason { get; init; }

    /// <summary>The notebook block that the command ran for, if any.</summary>
    public DraftBlock? Block { get; init; }

    public bool Succeeded { get; init; } = true;

    /// <summary>The tail of the command's output.</summary>
    public string Output { get; init; } = "";
}

/// <summary>The notebook block behind a command.</summary>
/// <param name="Template">The command with placeholders instead of the incident's values.</param>
public sealed record DraftBlock(string Id, string Shell, string Template);

/// <summary>A comment that a user wrote between the commands of an investigation.</summary>
public sealed record DraftComment(string Author, string Text);

/// <summary>The investigation from which a Markdown runbook is drafted.</summary>
/// <param name="Title">A description of the incident.</param>
/// <param name="Environment">The environment name, such as <c>prod</c>.</param>
/// <param name="Entries">The <see cref="DraftCommand"/> and <see cref="DraftComment"/> entries, in chronological order.</param>
public sealed record RunbookDraftSource(string Id, string Title, string Environment, IReadOnlyList<object> Entries)
{
    /// <summary>The alert's values, by name.</summary>
    public IReadOnlyDictionary<string, string> AlertValues { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The Markdown runbook that was attached to the investigation, if any.</summary>
    public string? Page { get; init; }

    /// <summary>The variables that delivered secret values to the blocks of a notebook.</summary>
    public ImmutableArray<string> SecretVariables { get; init; } = [];
}

/// <summary>
/// Drafts a Markdown runbook from an investigation. Each successful command appears once, after the comments that preceded it. Values from
/// the alert or from earlier output become <c>&lt;name&gt;</c> placeholders. Comments become block quotes, so they are never parsed as
/// commands.
/// </summary>
public static partial class RunbookDraftGenerator
{
    private const int MaxTitleLength = 150;
    private const int MaxIdLength = 40;

    /// <summary>Derives a runbook ID from free text.</summary>
    public static string CreateRunbookId(string text)
    {
        var id = InvalidIdCharactersRegex().Replace(text.ToLowerInvariant(), "-").Trim('-');
        return "rb-" + (id.Length == 0 ? "draft" : id.Length <= MaxIdLength ? id : id[..MaxIdLength].Trim('-'));
    }

    public static string GenerateMarkdown(RunbookDraftSource source)
    {
        var commands = source.Entries.OfType<DraftCommand>().ToList();
        var succeeded = commands.Where(c => c.Succeeded).ToList();
        var extractor = new DraftPlaceholderExtractor(source.AlertValues);
        var singleHost = FindSingleHost(succeeded);
        var pageCommands = MarkdownCommandScanner.Scan(source.Page ?? "")
            .Where(f => f.Kind is not (PageFindingKind.Text or PageFindingKind.Instruction)).ToList();
        var page = new StringBuilder();
        AppendFrontMatter(page, source, singleHost);
        // Strip the question mark: under a question heading, the commands would be parsed as alternatives to choose from.
        page.Append(CultureInfo.InvariantCulture, $"\n# {ToSingleLine(source.Title).TrimEnd('?', ' ')}\n");
        var seen = new HashSet<(string?, string?, string)>();
        var comments = new List<DraftComment>();
        var blocks = new DraftBlockCatalog(source);
        foreach (var entry in source.Entries)
        {
            if (entry is DraftComment comment)
                comments.Add(comment);
            if (entry is not DraftCommand command)
                continue;
            if (command.Succeeded && seen.Add(GetIdentity(command)))
            {
                // A block that ran several times keeps its first position and its last wording.
                var latest = command.Block is null ? command : succeeded.FindLast(c => GetIdentity(c) == GetIdentity(command))!;
                AppendStep(page, latest, comments, extractor, singleHost, blocks.Describe(latest, extractor)
                    ?? DescribeTypedCommand(latest, extractor, pageCommands));
                comments.Clear();
            }

            extractor.RecordCommand(command);
        }

        foreach (var comment in comments)
            AppendComment(page, comment);
        AppendOtherCommands(page, commands.Where(c => !c.Succeeded && !seen.Contains(GetIdentity(c))));
        return MarkCommandsAsSteps(page.ToString());
    }

    private static (string?, string?, string) GetIdentity(DraftCommand command) =>
        (command.Block?.Id ?? command.Text, command.Runbook, string.Join(' ', command.Hosts));

    private static DraftStep DescribeTypedCommand(DraftCommand command, DraftPlaceholderExtractor extractor, List<PageFinding> pageCommands)
    {
        var text = command.Text ?? "";
        return pageCommands.Find(f => DraftPlaceholderExtractor.MatchesTemplate(f.Text, text)) is { } pageCommand
            ? new(pageCommand.Heading, "sh", extractor.ApplyTemplate(pageCommand.Text, text))
            : new("", "sh", extractor.ParameterizeCommand(text));
    }

    /// <summary>Adds <c>run</c> to each block that would otherwise not be a plain step. These commands are known to have run as written.</summary>
    private static string MarkCommandsAsSteps(string page)
    {
        var lines = page.Split('\n');
        foreach (var block in MarkdownPageReader.Read(page)?.Blocks ?? [])
        {
            var isPlainStep = block is { Kind: not (MarkdownBlockKind.Ignored or MarkdownBlockKind.Unclear), Conditions.IsEmpty: true }
                && !block.Placeholders.Any(p => p.IsGuessed);
            if (!isPlainStep && block.CodeBlockLine is { } line && line <= lines.Length && lines[line - 1] is ['`', .., 's', 'h'])
                lines[line - 1] += " run";
        }

        return string.Join('\n', lines);
    }

    /// <summary>
    /// Returns the host name if the commands name exactly one host. That host becomes an input, because the next incident will affect a
    /// different host.
    /// </summary>
    private static string? FindSingleHost(List<DraftCommand> commands)
    {
        var hostNames = commands.SelectMany(c => c.Hosts).Where(h => !h.Contains('=', StringComparison.Ordinal)).Distinct(StringComparer.Ordinal);
        return hostNames.ToList() is [var only] ? only : null;
    }

    private static void AppendFrontMatter(StringBuilder page, RunbookDraftSource source, string? singleHost)
    {
        page.Append(CultureInfo.InvariantCulture, $"---\nrunbook:\n  id: {source.Id}\n  environments: [{source.Environment}]\n");
        if (singleHost is not null)
            page.Append(CultureInfo.InvariantCulture, $"  inputs: [{{name: server, type: hosts, default: {singleHost}}}]\n");
        page.Append("---\n");
    }

    private static void AppendStep(
        StringBuilder page, DraftCommand command, IEnumerable<DraftComment> comments, DraftPlaceholderExtractor extractor, string? singleHost,
        DraftStep step)
    {
        if (command.Text is not { } text)
        {
            page.Append(CultureInfo.InvariantCulture, $"\n## {command.Runbook}\n");
            AppendComments(page, comments);
            page.Append(CultureInfo.InvariantCulture, $"\n1. Run `{command.Runbook}`.\n");
            return;
        }

        var (script, heading) = (step.Script, ToSingleLine(step.Heading).TrimEnd('?', ' '));
        page.Append(CultureInfo.InvariantCulture, $"\n## {(heading.Length > 0 ? heading : FormatHeading(script))}\n");
        if (step.Introduction is { } introduction)
            page.Append(CultureInfo.InvariantCulture, $"\n> {introduction.Replace("\n", "\n> ", StringComparison.Ordinal)}\n");
        AppendComments(page, comments);
        var options = step.Options.ToList();
        if (command.Hosts is { IsDefaultOrEmpty: false } hosts)
            options.Add("# hosts: " + (hosts is [var only] ? FormatHost(only) : $"[{string.Join(", ", hosts.Select(FormatHost))}]"));
        if (command.Cluster is { } cluster)
            options.Add("# cluster: " + cluster);
        if (command.Namespace is { } kubeNamespace)
            options.Add("# namespace: " + kubeNamespace);
        if (command.Become is { } account)
            options.Add("# become: " + account);
        if (command.NoRollbackReason is not null)
            options.Add("# irreversible: true");
        if (command.Rollback == AutomaticRollback.Keyword)
            options.Add("# rollback: auto");
        AppendCodeBlock(page, step.Shell, options, script);
        if (command.Rollback == AutomaticRollback.Keyword)
            return;
        if (command.NoRollbackReason is { } reason)
            page.Append(CultureInfo.InvariantCulture, $"\n> No rollback: {ToSingleLine(reason)}\n");
        else if (command.Rollback is { } rollback)
            AppendRollback(page, step.Shell, extractor.ParameterizeCommand(rollback), text.Split().Except(script.Split(), StringComparer.Ordinal));
        else if (!ReadOnlyStepAnalyzer.AppearsReadOnly(MarkdownTerminalTracker.CreateCommand(text, step.Shell), PolicyData.Default))
            AppendCodeBlock(page, step.Shell, ["# rollback"], "");

        string FormatHost(string host) => host == singleHost ? "<server>" : host;
    }

    /// <summary>Appends a rollback block, which is left empty if the rollback refers to a value that was replaced by a placeholder.</summary>
    /// <param name="replacedWords">The words of the command that were replaced by placeholders.</param>
    private static void AppendRollback(StringBuilder page, string shell, string rollback, IEnumerable<string> replacedWords)
    {
        // A rollback with incident-specific values would revert the original change instead of the next run's change.
        var isIncidentSpecific = replacedWords.Select(word => word.TrimEnd('/').Split('/')[^1])
            .Any(name => name.Length > 0 && rollback.Contains(name, StringComparison.Ordinal));
        if (isIncidentSpecific)
            page.Append(CultureInfo.InvariantCulture, $"\n> Rollback used in the investigation: {string.Join("\n> ", rollback.Split('\n'))}\n");
        AppendCodeBlock(page, shell, ["# rollback"], isIncidentSpecific ? "" : rollback);
    }

    private static void AppendCodeBlock(StringBuilder page, string shell, IReadOnlyList<string> options, string script)
    {
        var maxBackticks = BackticksRegex().Matches(script).Select(m => m.Length).DefaultIfEmpty(2).Max();
        var fence = new string('`', Math.Max(3, maxBackticks + 1));
        page.Append(CultureInfo.InvariantCulture, $"\n{fence}{shell}\n");
        foreach (var option in options)
            page.Append(option).Append('\n');
        // Add a blank line so that the script's leading comment is not parsed as a step option.
        if (script is ['#', not '!', ..])
            page.Append('\n');
        if (script.Length > 0)
            page.Append(script.Trim('\n')).Append('\n');
        page.Append(fence).Append('\n');
    }

    private static void AppendOtherCommands(StringBuilder page, IEnumerable<DraftCommand> others)
    {
        var lines = others.Select(c => c.Text ?? c.Runbook!).Distinct(StringComparer.Ordinal).ToList();
        if (lines.Count == 0)
            return;
        page.Append("\n## Other commands from the investigation\n");
        foreach (var line in lines)
            page.Append(CultureInfo.InvariantCulture, $"\n> {string.Join("\n> ", line.Split('\n'))}\n");
    }

    private static void AppendComments(StringBuilder page, IEnumerable<DraftComment> comments)
    {
        foreach (var comment in comments)
            AppendComment(page, comment);
    }

    private static void AppendComment(StringBuilder page, DraftComment comment) =>
        page.Append(CultureInfo.InvariantCulture,
            $"\n> {string.Join("\n> ", comment.Text.ReplaceLineEndings("\n").Trim().Split('\n'))} ({comment.Author})\n");

    private static string FormatHeading(string script)
    {
        var name = AdHocRunbookBuilder.FormatStepName(script).Replace('`', '\'');
        return $"`{(name.Length <= MaxTitleLength ? name : name[..(MaxTitleLength - 4)] + " ...")}`";
    }

    private static string ToSingleLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimStart('#', ' ');

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.None, 1000)]
    private static partial Regex InvalidIdCharactersRegex();

    [GeneratedRegex("`+", RegexOptions.None, 1000)]
    private static partial Regex BackticksRegex();
}
