using Cavra.Actors.Client;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using SessionView = Cavra.Actors.Client.Models.SessionView;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the scripts in stored folders that this release denies, or gives a second approver.</summary>
internal sealed class FolderScriptChecker(CavraClient client, FolderCopyFinder copies, PolicyData policy)
{
    private const string Advice = "Change the script or the policy, or renew the runbook's standing approvals with two approvers.";

    private readonly Dictionary<string, FolderIndex?> _copies = new(StringComparer.Ordinal);

    internal static List<UpgradeFinding> ToFindings(IEnumerable<string> warnings) =>
        [.. warnings.Select(warning => new UpgradeFinding("script_restricted", $"{warning} {Advice}"))];

    /// <param name="run">A run of this version of the runbook, or an empty view.</param>
    internal async Task<List<UpgradeFinding>> CheckAsync(Runbook runbook, SessionView run, CancellationToken cancellationToken)
    {
        var folders = await FindFoldersAsync(runbook, run, cancellationToken);

        // A playbook rarely starts a script, and has findings of its own.
        var unread = ListStepsWithFolders(runbook).Where(step => step.Connector != "ansible" && !folders.ContainsKey(step.Folder!.Sha256!))
            .Select(step => step.Folder!.Path).Distinct(StringComparer.Ordinal)
            .Select(path => UpgradeFinding.CreateUnchecked($"the scripts in its folder {path}, to which denials and two-approver rules will apply. "
                + "Run this command in a directory that contains the saved folder, or again after the upgrade."));
        return [.. ToFindings(FolderScriptReport.ListWarnings(runbook, folders, policy)), .. unread];
    }

    /// <summary>Reads each folder from a local copy, or else from the scripts that the run recorded for its approvers.</summary>
    internal async Task<Dictionary<string, FolderIndex>> FindFoldersAsync(Runbook runbook, SessionView run, CancellationToken cancellationToken)
    {
        var folders = new Dictionary<string, FolderIndex>(StringComparer.Ordinal);
        foreach (var folder in ListStepsWithFolders(runbook).Select(step => step.Folder!).DistinctBy(folder => folder.Sha256))
        {
            if (!_copies.TryGetValue(folder.Sha256!, out var index))
                _copies[folder.Sha256!] = index = await ReadCopyAsync(folder, cancellationToken);
            if ((index ?? await ReadRecordedAsync(run, folder.Sha256!, cancellationToken)) is { } found)
                folders[folder.Sha256!] = found;
        }

        return folders;
    }

    private static IEnumerable<RunbookStep> ListStepsWithFolders(Runbook runbook) =>
        runbook.EnumerateAllSteps().Select(entry => entry.Step).Where(step => step.Folder?.Sha256 is not null);

    private async Task<FolderIndex?> ReadCopyAsync(StepFolder folder, CancellationToken cancellationToken)
    {
        var name = Path.GetFileName(folder.Path.TrimEnd('/'));
        if (copies.Find(folder.Sha256!, folder.Size, directory => name is "." or ".." || Path.GetFileName(directory) == name) is not { } copy)
            return null;

        await using var archive = PrivateFile.CreateTemporary(Path.GetTempPath(), bufferSize: 1 << 16);
        DirectoryPacker.WriteTarArchive(copy, archive, folder.Size);
        archive.Position = 0;
        return await FolderIndexReader.ReadAsync(archive, cancellationToken);
    }

    private async Task<FolderIndex?> ReadRecordedAsync(SessionView run, string digest, CancellationToken cancellationToken)
    {
        if (!run.Exists)
            return null;
        var steps = (await client.Executions[run.SessionId].GetAsync(cancellationToken)).Steps
            .Where(step => step.Files.Any(file => file.Sha256 == digest)).Select(step => step.StepNumber).ToHashSet();
        if (steps.Count == 0)
            return null;

        var page = await client.Executions[run.SessionId].Events.GetAsync(new() { Limit = 1 }, cancellationToken);
        var scripts = page.Events.SelectMany(first => first.Payload.Scripts).Where(script => steps.Overlaps(script.StepNumbers)).ToList();
        var isComplete = scripts.Count > 0 && scripts.TrueForAll(script => script.Text.Length > 0);
        return isComplete ? FolderIndex.FromScripts(scripts.Select(script => new NamedValue(script.Path, script.Text))) : null;
    }
}
