using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Policy.Pages.DraftText;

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

    /// <summary>The database that received the command as SQL.</summary>
    public string? Database { get; init; }

    /// <inheritdoc cref="AdHocCommand.Target"/>
    public string? Target { get; init; }

    /// <summary>The number of rows that the SQL was allowed to change.</summary>
    public string? MaxRows { get; init; }

    /// <summary>The user that the command ran as.</summary>
    public string? Become { get; init; }

    /// <summary>The command's timeout, if it was not the default.</summary>
    public string? Timeout { get; init; }

    /// <summary>The command that rolls this command back.</summary>
    public string? Rollback { get; init; }

    /// <summary>The reason why the command has no rollback.</summary>
    public string? NoRollbackReason { get; init; }

    public bool IsGuarded { get; init; }

    /// <summary>The step's heading, if it is not the command.</summary>
    public string? Title { get; init; }

    /// <summary>For a line of a shell, the state after it.</summary>
    public ShellView? Shell { get; init; }

    /// <summary>The directory in which the step starts, if it does not come from earlier steps.</summary>
    public string? Cwd { get; init; }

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
/// Drafts a Markdown runbook from an investigation. Commands and comments keep their order, and a failed command becomes a comment. Values from
/// the alert or from earlier output become <c>&lt;name&gt;</c> placeholders. Comments become block quotes, so they are never parsed as
/// commands. A condition becomes a question heading, because <c>run</c> after a block's language removes every other kind of question.
/// </summary>
public static partial class RunbookDraftGenerator
{
    private const int MaxTitleLength = 150;
    private const int MaxIdLength = 40;
    private const string SearchNote =
        "This step fails, and the run stops, if the search finds no match. If that is an acceptable result, add `|| true` to the search.";

    /// <summary>Derives a runbook ID from free text.</summary>
    public static string CreateRunbookId(string text)
    {
        var id = InvalidIdCharactersRegex().Replace(text.ToLowerInvariant(), "-").Trim('-');
        return "rb-" + (id.Length == 0 ? "draft" : id.Length <= MaxIdLength ? id : id[..MaxIdLength].Trim('-'));
    }

    public static string GenerateMarkdown(RunbookDraftSource source)
    {
        var succeeded = source.Entries.OfType<DraftCommand>().Where(c => c.Succeeded).ToList();
        var extractor = new DraftPlaceholderExtractor(source.AlertValues);
        var singleHost = FindSingleHost(succeeded);
        var pageCommands = MarkdownCommandScanner.Scan(source.Page ?? "")
            .Where(f => f.Kind is not (PageFindingKind.Text or PageFindingKind.Instruction)).ToList();
        var page = new StringBuilder();
        // Strip the question mark: under a question heading, the commands would be parsed as alternatives to choose from.
        page.Append(CultureInfo.InvariantCulture, $"\n# {ToSingleLine(source.Title).TrimEnd('?', ' ')}\n");
        var comments = new List<DraftComment>();
        var finder = new DraftConditionFinder(source.Page ?? "");
        var blocks = new DraftBlockCatalog(source, finder);
        var directories = new DraftDirectoryTracker(succeeded);
        IReadOnlyList<string> conditions = [];
        foreach (var entry in source.Entries)
        {
            if (entry is DraftComment comment)
                comments.Add(comment);
            if (entry is not DraftCommand command)
                continue;
            if (command.Succeeded)
            {
                var isFromPage = pageCommands.Exists(f => DraftPlaceholderExtractor.MatchesTemplate(f.Text, command.Text));
                var written = isFromPage ? command : ExpandShorthands(command);
                var step = blocks.Describe(written, extractor) ?? DescribeTypedCommand(written, extractor, pageCommands, finder);
                step = step with { Script = extractor.ReplaceProcessIds(step.Script, step.Shell) };
                written = written with { Cwd = directories.Advance(command, step.Script) };
                ChangeConditions(page, conditions, step.Conditions);
                conditions = step.Conditions;
                AppendStep(page, written, comments, extractor, singleHost, step);
                comments.Clear();
            }
            else
            {
                comments.Add(new("failed or did not run", command.Text ?? command.Runbook!));
            }

            extractor.RecordCommand(command);
        }

        AppendComments(page, comments);
        ChangeConditions(page, conditions, []);
        return MarkCommandsAsSteps(FormatFrontMatter(source, singleHost, extractor.IntegerInputs) + page);
    }

    /// <summary>Ends the previous step's question and starts the next one. Steps with equal conditions share a question.</summary>
    private static void ChangeConditions(StringBuilder page, IReadOnlyList<string> previous, IReadOnlyList<string> next)
    {
        if (previous.SequenceEqual(next, StringComparer.Ordinal))
            return;
        if (previous.Count > 0)
            page.Append("\n### No\n");
        if (next.Count == 0)
            return;
        var summary = MarkdownText.Truncate(ToSingleLine(MarkdownText.ToPlainText(next[^1])).TrimEnd(':', '.', '?'), MaxTitleLength);
        page.Append(CultureInfo.InvariantCulture, $"\n## Does this apply: \"{summary}\"?\n");
        foreach (var condition in next)
            page.Append(FormatQuote(condition));
        page.Append("\n### Yes\n");
    }

    private static DraftStep DescribeTypedCommand(
        DraftCommand command, DraftPlaceholderExtractor extractor, List<PageFinding> pageCommands, DraftConditionFinder finder)
    {
        var text = command.Text ?? "";
        if (command.Database is not null)
            return new("", CommandBlock.SqlShell, text);
        var needsBash = !command.Hosts.IsDefaultOrEmpty && (DependsOnBash(text) || DependsOnBash(command.Rollback ?? ""));
        var shell = needsBash ? "bash" : "sh";
        if (pageCommands.Find(f => DraftPlaceholderExtractor.MatchesTemplate(f.Text, text)) is { } match)
            return new(match.Heading, shell, extractor.ApplyTemplate(match.Text, text)) { Conditions = finder.FindConditions(match.Line) };
        return new(command.Title ?? "", shell, extractor.ParameterizeCommand(text, shell));
    }

    // Other commands stay in sh, so that guided mode also runs the draft on hosts without bash.
    private static bool DependsOnBash(string text) => BashFeatureFinder.Find(text) is not null || ShellDependentCallRegex().IsMatch(text);

    /// <summary>Writes out what policy expands only for the default shell, so that the step keeps its automatic rollback or stays a read.</summary>
    private static DraftCommand ExpandShorthands(DraftCommand command) =>
        command is { Text: { } text and not ['#', '!', ..], Block: null, Hosts.IsDefaultOrEmpty: false }
            ? command with { Text = ShellScriptParser.ExpandBashShorthands(text) }
            : command;

    /// <summary>Adds <c>run</c> to each block that would otherwise not be a plain step. These commands are known to have run as written.</summary>
    private static string MarkCommandsAsSteps(string page)
    {
        var lines = page.Split('\n');
        foreach (var block in MarkdownPageReader.Read(page)?.Blocks ?? [])
        {
            var isPlainStep = block is { Kind: not (MarkdownBlockKind.Ignored or MarkdownBlockKind.Unclear) }
                && block.Conditions.All(c => !c.Question.Answers.IsEmpty) && !block.Placeholders.Any(p => p.IsGuessed);
            if (!isPlainStep && block.CodeBlockLine is { } line && line <= lines.Length
                && lines[line - 1] is ['`', .., 's', 'h'] or ['`', .., 's', 'q', 'l'])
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

    private static string FormatFrontMatter(RunbookDraftSource source, string? singleHost, IEnumerable<string> integerInputs)
    {
        var page = new StringBuilder();
        page.Append(CultureInfo.InvariantCulture, $"---\nrunbook:\n  id: {FormatYaml(source.Id)}\n  environments: [{source.Environment}]\n  sequential: true\n");
        var inputs = integerInputs.Select(name => $"{{name: {FormatYaml(name)}, type: integer, required: true}}").ToList();
        if (singleHost is not null)
            inputs.Insert(0, $"{{name: server, type: hosts, default: {FormatYaml(singleHost)}}}");
        if (inputs.Count > 0)
            page.Append(CultureInfo.InvariantCulture, $"  inputs: [{string.Join(", ", inputs)}]\n");
        return page.Append("---\n").ToString();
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
        command = command with { Rollback = command.Rollback ?? InferRollback(command, step.Shell) };
        var level = step.Conditions.Count > 0 ? "####" : "##";
        page.Append(CultureInfo.InvariantCulture, $"\n{level} {(heading.Length > 0 ? heading : FormatHeading(script))}\n");
        if (step.Introduction is { } introduction && !step.Conditions.Contains(introduction))
            page.Append(FormatQuote(introduction));
        AppendComments(page, comments);
        if (FailsWithoutMatch(script))
            page.Append(FormatQuote(SearchNote));
        AppendCodeBlock(page, step.Shell, [.. step.Options, .. FormatOptions(command, singleHost)], script);
        if (command.Rollback == AutomaticRollback.Keyword)
            return;
        if (command.NoRollbackReason is { } reason)
            page.Append(CultureInfo.InvariantCulture, $"\n> No rollback: {ToSingleLine(reason)}\n");
        else if (command.Rollback is { } rollback)
            AppendRollback(page, step.Shell, extractor.ReplaceProcessIds(extractor.ParameterizeCommand(rollback, step.Shell), step.Shell),
                text.Split().Except(script.Split(), StringComparer.Ordinal));
        else if (command.Database is not null ? !SqlStatementClassifier.LooksLikeQuery(text, SqlEngines.Default.Dialect)
            : !ReadOnlyStepAnalyzer.AppearsReadOnly(
            MarkdownTerminalTracker.CreateCommand(text, step.Shell), PolicyData.Default, isOnHosts: !command.Hosts.IsDefaultOrEmpty))
            AppendCodeBlock(page, step.Shell, ["# rollback"], "");
    }

    private static string? InferRollback(DraftCommand command, string shell) =>
        command is { NoRollbackReason: null, Hosts.IsDefaultOrEmpty: false }
        && HostCommandAnalyzer.CanRestoreEverything(MarkdownTerminalTracker.CreateCommand(command.Text!, shell), "/work")
            ? AutomaticRollback.Keyword
            : null;

    private static IEnumerable<string> FormatOptions(DraftCommand command, string? singleHost)
    {
        if (command.Hosts is [var only])
            yield return "# hosts: " + (only == singleHost ? "<server>" : FormatYaml(only));
        else if (command.Hosts.Length > 1)
            yield return $"# hosts: [{string.Join(", ", command.Hosts.Select(FormatYaml))}]";
        (string Name, string? Value)[] fields =
        [
            ("database", command.Database), ("cluster", command.Cluster), ("namespace", command.Namespace), ("become", command.Become),
            (TargetReference.Field, command.Target), ("cwd", command.Cwd), ("timeout", command.Timeout),
        ];
        foreach (var (name, value) in fields.Where(f => f.Value is not null))
            yield return $"# {name}: {FormatYaml(value!)}";
        if (command.IsGuarded)
            yield return "# guard: true";
        if (command.MaxRows is not null)
            yield return "# max_rows: " + command.MaxRows;
        if (command.NoRollbackReason is not null)
            yield return "# irreversible: true";
        if (command.Rollback == AutomaticRollback.Keyword)
            yield return "# rollback: auto";
    }

    /// <summary>Returns whether a search decides a command's exit code. It found a match during the incident, but may not next time.</summary>
    private static bool FailsWithoutMatch(string script) =>
        MarkdownRunbookHeuristics.GetCommandLines(script).Any(line => FinalSearchRegex.IsMatch(QuotedTextRegex.Replace(line, "x")));

    /// <summary>Appends a rollback block, which is left empty if the rollback refers to a value that was replaced by a placeholder.</summary>
    /// <param name="replacedWords">The words of the command that were replaced by placeholders.</param>
    private static void AppendRollback(StringBuilder page, string shell, string rollback, IEnumerable<string> replacedWords)
    {
        // A rollback with incident-specific values would revert the original change instead of the next run's change.
        var isIncidentSpecific = replacedWords.Select(word => word.TrimEnd('/').Split('/')[^1])
            .Any(name => name.Length > 0 && rollback.Contains(name, StringComparison.Ordinal));
        if (isIncidentSpecific)
            page.Append(FormatQuote($"Rollback used in the investigation: {rollback}"));
        AppendCodeBlock(page, shell, ["# rollback"], isIncidentSpecific ? "" : rollback);
    }

    private static void AppendCodeBlock(StringBuilder page, string shell, IReadOnlyList<string> options, string script)
    {
        var maxBackticks = BackticksRegex().Matches(script).Select(m => m.Length).DefaultIfEmpty(2).Max();
        var fence = new string('`', Math.Max(3, maxBackticks + 1));
        page.Append(CultureInfo.InvariantCulture, $"\n{fence}{shell}\n");
        foreach (var option in options)
            page.Append(shell == CommandBlock.SqlShell ? "--" + option[1..] : option).Append('\n');
        // Add a blank line so that the script's leading comment is not parsed as a step option.
        if (script is ['#', not '!', ..] or ['-', '-', ..])
            page.Append('\n');
        if (script.Length > 0)
            page.Append(script.Trim('\n')).Append('\n');
        page.Append(fence).Append('\n');
    }

    private static void AppendComments(StringBuilder page, IEnumerable<DraftComment> comments)
    {
        foreach (var comment in comments)
            page.Append(FormatQuote($"{comment.Text.Trim()} ({comment.Author})"));
    }

    private static string FormatHeading(string script)
    {
        var name = AdHocRunbookBuilder.FormatStepName(script.ReplaceLineEndings("\n")).Replace('`', '\'');
        return $"`{(name.Length <= MaxTitleLength ? name : name[..(MaxTitleLength - 4)] + " ...")}`";
    }

    // In sh, echo decodes backslashes, time is a program that may be missing, [^a] may not negate, and kill knows no SIG prefix.
    [GeneratedRegex(@"\becho\b.*\\|(^|[;&|(\n])\s*time\s|\[\^|\b(kill|trap)\b.*SIG",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex ShellDependentCallRegex();

    // Matches grep at the end of a pipeline, unless a condition or `||` handles its exit code.
    private static BoundedRegex FinalSearchRegex => field ??= new(
        @"(^|;)(?!\s*(if|elif|while|until|!)\s)([^;]*[|&(`])?\s*(sudo\s+)?(\S*/)?([zefp]?grep|rg)\s(?>>&|&>|[^|;&])*(;|$)",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex QuotedTextRegex => field ??= new("""'[^']*'|"(?!\$\()[^"]*"|\\.""");

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex InvalidIdCharactersRegex();

    [GeneratedRegex("`+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex BackticksRegex();
}
