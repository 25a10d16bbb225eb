using System.Text.RegularExpressions;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Suggestions;

/// <summary>Reads the commands that guided mode offers for a Markdown page that is not a runbook.</summary>
public static partial class PageCommandReader
{
    /// <summary>Returns the page's commands in the order of their blocks, or none if the text is meant as a runbook.</summary>
    /// <param name="values">The values of placeholders and shell variables, by name.</param>
    /// <param name="target">Supplies the hosts, cluster and user of the blocks that name none.</param>
    public static ImmutableArray<AdHocCommand> ReadCommands(string text, IReadOnlyDictionary<string, string> values, AdHocCommand target)
    {
        if (MarkdownRunbookParser.IsRunbook(text) || (StepsFieldRegex.IsMatch(text) && !CodeFenceRegex().IsMatch(text))) return [];
        var progress = new NotebookProgress
        {
            Values = [.. values.SelectMany(v => new SavedValue[] { new(v.Key, v.Value, null), new("$" + v.Key, v.Value, null) })
                .Where(v => NotebookPlaceholders.IsValidName(v.Name)).DistinctBy(v => v.Name, StringComparer.Ordinal)],
            Hosts = target.Hosts,
        };
        var history = new NotebookHistory([]);
        var terminal = history.CreateTerminal("policy-suggestion", progress);
        return
        [
            .. NotebookBuilder.Build(text, progress, history).Cells.Select(cell => cell.Block).OfType<CommandBlock>()
                .Where(block => block.Shell != CommandBlock.SqlShell).Select(block =>
                new AdHocCommand(block.Command)
                {
                    Hosts = block.Hosts.IsEmpty && (block.Cluster ?? block.Target) is null ? target.Hosts : block.Hosts,
                    Cluster = block.Cluster,
                Target = block.Target,
                    Namespace = block.Namespace,
                    Become = block.Become ?? target.Become,
                    Rollback = block.Rollback,
                    Block = new(block.Id, block.Shell, terminal),
                }.WithDefaultCluster(target.Cluster)),
        ];
    }

    private static BoundedRegex StepsFieldRegex => field ??= new(
        """^(steps|runbook_id):|"steps"\s*:""", RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    [GeneratedRegex("^ {0,3}(```|~~~)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CodeFenceRegex();
}
