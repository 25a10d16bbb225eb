using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Combines a Markdown document with the values that users entered and the runs of its blocks.</summary>
public sealed partial class NotebookBuilder
{
    private readonly NotebookProgress _progress;
    private readonly NotebookHistory _history;
    private readonly ImmutableArray<ShellState> _states;
    private readonly Dictionary<string, SavedValue> _values;
    private readonly HashSet<string> _secretNames;
    private readonly Dictionary<string, int> _settingBlocks = new(StringComparer.Ordinal);

    private NotebookBuilder(NotebookProgress progress, NotebookHistory history, IEnumerable<CommandBlock> blocks, SecretRangeFinder? findSecrets)
    {
        (_progress, _history, _states) = (progress, history, history.GetShellStates(progress));
        _values = progress.Values.ToDictionary(v => v.Name, StringComparer.Ordinal);
        var commands = blocks.SelectMany(b => new[] { b.Template, b.Rollback }).OfType<string>();
        _secretNames = findSecrets is null ? [] : SecretPlaceholderFinder.FindNames(commands, _values, findSecrets);
        // A value that was saved before the document made it a secret is not encrypted. It is hidden, so the user enters it again.
        foreach (var value in progress.Values.Where(v => v.Value is { Length: > 0 } && _secretNames.Contains(v.Name)))
            _values.Remove(value.Name);
    }

    /// <param name="findSecrets">Applies the redaction rules. Without it, only a placeholder's name shows that its value is a secret.</param>
    public static Notebook Build(string page, NotebookProgress progress, NotebookHistory history, SecretRangeFinder? findSecrets = null)
    {
        var cells = NotebookReader.Read(page);
        var builder = new NotebookBuilder(progress, history, (cells ?? []).Select(c => c.Block).OfType<CommandBlock>(), findSecrets);
        return new()
        {
            Cells = [.. (cells ?? [new(1, page)]).Select(c => c.Block is null ? c : c with { Block = builder.CompleteBlock(c.Block) })],
            Hosts = progress.Hosts,
            ShellState = ShellStateFormatter.FormatMachines(RemoveAuthors(builder._states)),
            Problem = cells is not null ? null
                : $"The document has more than {MarkdownRunbookParser.MaxBlocks} headings, code blocks and numbered lists, or is nested too deeply. "
                    + "Attach only the part that you need.",
        };
    }

    /// <summary>Returns a command that ran for a block, with the incident's values turned back into placeholders for a runbook draft.</summary>
    public static string CreateDraftTemplate(CommandBlock block, string command)
    {
        var plain = block.Placeholders.Where(p => p is { IsSecret: false, Value.Length: > 0 }).ToList();
        foreach (var placeholder in plain.Where(p => p.Name[0] != '$' && command != block.Command).OrderByDescending(p => p.Value!.Length))
        {
            command = new BoundedRegex($@"(?<![\w<.-]){Regex.Escape(placeholder.Value!)}(?![\w>.-])").Replace(command, $"<{placeholder.Name}>");
        }

        if (command == block.Command)
        {
            command = NotebookPlaceholders.Fill(block.Template, block.Placeholders.Where(p => p.IsAnswered && p.Value != "").ToDictionary(
                p => p.Name, p => p.IsSecret ? new SavedValue(p.Name, null, "") : new(p.Name, $"<{p.Name}>", null), StringComparer.Ordinal));
        }

        var assignments = plain.Where(p => p.Name[0] == '$').Select(p => $"{p.Name[1..]}=\"<{p.Name[1..].Trim('_').ToLowerInvariant()}>\"\n");
        return ShellRestoreScript.InsertAfterShebang(command, string.Concat(assignments)).Argv[0];
    }

    // Hosts with equal values are shown together, whoever set the values.
    private static ImmutableArray<ShellState> RemoveAuthors(ImmutableArray<ShellState> states) =>
    [
        .. ShellStates.MapVariables(states, v => v with { SetBy = [] }).GroupBy(s => s.Hosts.IsEmpty).SelectMany(group =>
            ShellStates.GroupByVariables(group.SelectMany(s => s.Hosts.DefaultIfEmpty(ShellStates.Worker).Select(host => (host, s.Variables))))),
    ];

    private CommandBlock CompleteBlock(CommandBlock block)
    {
        var hosts = block.Hosts.Select(h => NotebookPlaceholders.Fill(h, _values)).ToImmutableArray();
        var texts = block.Hosts.Prepend(block.Template)
            .Concat(new[] { block.Rollback, block.Cluster, block.Namespace, block.Database, block.Target }.OfType<string>());
        var isSql = block.Shell == CommandBlock.SqlShell;
        var placeholders = texts.SelectMany(NotebookPlaceholders.Find).Where(p => !isSql || NotebookPlaceholders.IsUsableInSql(p))
            .Select(p => new BlockPlaceholder(p.Name, p.Text))
            .Concat(isSql ? [] : FindUnsetVariables(block, isOnHosts: !hosts.IsEmpty || !_progress.Hosts.IsEmpty))
            .DistinctBy(p => p.Name, StringComparer.Ordinal).Where(p => NotebookPlaceholders.IsValidName(p.Name));
        var run = _history.FindLatestRun(block.Id);
        var isSkipped = _progress.Skipped.Any(s => s.Id == block.Id && s.AfterSessionId >= (run?.Id.Value ?? 0));
        return block with
        {
            Command = isSql ? NotebookPlaceholders.FillSql(block.Template, _values) : NotebookPlaceholders.Fill(block.Template, _values),
            Rollback = isSql && block.Rollback is { } sql ? NotebookPlaceholders.FillSql(sql, _values) : FillOptional(block.Rollback),
            Database = FillOptional(block.Database),
            Cluster = FillOptional(block.Cluster),
            Target = FillOptional(block.Target),
            Namespace = FillOptional(block.Namespace),
            Hosts = hosts,
            Placeholders = [.. placeholders.Select(AddSavedValue)],
            State = isSkipped && run?.State != CommandBlockState.Running ? CommandBlockState.Skipped : run?.State ?? CommandBlockState.Pending,
            SessionId = run?.Id,
        };
    }

    private string? FillOptional(string? text) => text is null ? null : NotebookPlaceholders.Fill(text, _values);

    private BlockPlaceholder AddSavedValue(BlockPlaceholder placeholder) => _values.GetValueOrDefault(placeholder.Name) is { } saved
        ? placeholder with
        {
            IsAnswered = true,
            Value = saved.Value,
            IsSecret = saved.SealedValue is not null || (saved.Value == "" && IsSecret(placeholder.Name)),
        }
        : placeholder with { IsSecret = IsSecret(placeholder.Name) };

    private bool IsSecret(string name) => _secretNames.Contains(name) || NotebookPlaceholders.IsSecretName(name);

    /// <summary>Returns the variables that the block expands but that are not set. Bash would silently replace them with nothing.</summary>
    private List<BlockPlaceholder> FindUnsetVariables(CommandBlock block, bool isOnHosts)
    {
        var analysis = ShellDefinitionCollector.Analyze(block.Template);
        var known = _states.Where(s => isOnHosts || s.Hosts.IsEmpty).SelectMany(s => s.Variables).Select(v => v.Name)
            .Concat(OptionalOrLocalRegex.Matches(block.Template).Select(m => m.Groups["name"].Value)).Concat(analysis.Assigned.Keys);
        var code = CommentOrLiteralTextRegex.Replace(block.Template, "");
        var expanded = (code == block.Template ? analysis : ShellDefinitionCollector.Analyze(code)).Expanded;
        var unset = expanded.Except(known, StringComparer.Ordinal)
            .Where(name => !analysis.AssignsUnknownNames && !ShellVariableRules.IsMachineSetting(name) && !ProvidedVariableRegex().IsMatch(name))
            .OrderBy(name => block.Template.IndexOf(name, StringComparison.Ordinal))
            .Select(name => new BlockPlaceholder("$" + name, "$" + name) { SetByBlock = _settingBlocks.TryGetValue(name, out var n) ? n : null })
            .ToList();
        foreach (var name in analysis.Assigned.Keys)
            _settingBlocks[name] = block.Number;
        return unset;
    }

    // Matches a variable that has a default, as in `${NAME:-x}`, or that the command assigns only for its own use.
    private static BoundedRegex OptionalOrLocalRegex => field ??= new(
        @"\$\{(?<name>\w+):?[-+]|\blocal\s+(-\w+\s+)?(?<name>\w+)|\b(?<name>\w+)=(?![""']?\$\{?\k<name>\b)", RegexOptions.ExplicitCapture);

    // Matches a comment line, or a here-document with a quoted delimiter. The shell expands nothing in either.
    private static BoundedRegex CommentOrLiteralTextRegex => field ??= new(
        @"^[ \t]*#(?!!).*|<<-?[ \t]*['""\\](?<end>\w+)['""]?(?s:.*?)^\t*\k<end>$", RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    [GeneratedRegex(
        "^(OLDPWD|HOSTNAME|HOSTTYPE|OSTYPE|MACHTYPE|OPTARG|OPTIND|REPLY|COLUMNS|LINES|EDITOR|PAGER)$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ProvidedVariableRegex();
}
