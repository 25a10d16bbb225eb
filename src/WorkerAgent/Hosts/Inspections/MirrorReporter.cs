using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>Shows what the dry runs of a step's <see cref="MirrorCall"/>s would delete. The list only informs.</summary>
internal sealed class MirrorReporter(CommandInvocation invocation, PlannedStep change)
{
    private readonly UnnumberedPreview _inspection = change.Inspection!;

    /// <summary>Returns whether some names are only for approvers.</summary>
    internal async Task<bool> ShowAsync(HostReport report, CancellationToken cancellationToken)
    {
        if (_inspection.Mirrors.IsDefault)
            return false;
        var hidden = "";
        foreach (var (position, call) in _inspection.Mirrors.Index())
        {
            var (summary, names) = Describe(report, position.ToString(CultureInfo.InvariantCulture));
            var isPrivate = call.Account is not null || _inspection.ProtectsRootLogins;
            await invocation.WriteOutputAsync(isPrivate ? summary : summary + names);
            hidden += isPrivate ? names : "";
        }

        return hidden.Length > 0 && _inspection.Items.IsEmpty && await TryStoreAsync(hidden, cancellationToken);
    }

    private static (string Summary, string Names) Describe(HostReport report, string position)
    {
        if (report.GetLines("deletions").FirstOrDefault(line => line[0] == position) is not [_, var total])
            return ("Warning: the host cannot tell yet what rsync would delete.\n", "");
        var count = HostReport.ParseNumber(total);
        var names = report.GetLines("deletes").Where(line => line[0] == position).Select(line => $"  delete {line[1]}\n").ToList();
        if (count > names.Count)
            names.Add($"  and {count - names.Count} more\n");
        var noun = count == 1 ? "entry" : "entries";
        return ($"rsync would now delete {count} {noun} (an estimate)\n", string.Concat(names));
    }

    /// <summary>The names take the place of a private diff.</summary>
    private async Task<bool> TryStoreAsync(string names, CancellationToken cancellationToken)
    {
        var host = invocation.Host!.Name;
        var page = new MatchPage(host, 0, [], []) { Diff = invocation.Step.Redactor.MaskText(names) };
        try
        {
            var chunk = MatchPage.FirstDiffChunk + change.Hosts.TakeWhile(other => other.Name != host).Count();
            await invocation.Step.CopyChunks!.SaveChunkAsync(chunk, page.Serialize(), cancellationToken);
            return true;
        }
        catch (OrchestratorClientException error)
        {
            await invocation.WriteOutputAsync($"Warning: the server cannot keep the list: {error.Message}\n");
            return false;
        }
    }
}
