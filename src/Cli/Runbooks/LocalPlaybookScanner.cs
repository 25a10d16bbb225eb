using Cavra.Actors.Runbooks.StepConnectors.Ansible;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Finds the playbook warnings of an unsaved runbook, whose folders the server does not have.</summary>
internal static class LocalPlaybookScanner
{
    private const int MaxFiles = 5000;
    private const int MaxFileBytes = 1 << 20;

    private static readonly EnumerationOptions Search = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };

    internal static IEnumerable<string> FindWarnings(RunbookFile file)
    {
        if (file.GetFolderPaths().Count == 0 || file.LoadRunbook(new LocalRunbookResolver(null, [file], _ => [])).Runbook is not { } runbook)
            return [];
        return runbook.EnumerateAllSteps().Select(s => s.Step).Where(step => step.Folder is not null && RunOnceScanner.MayRunInWaves(step))
            .Select(step => RunOnceScanner.FindWarning(step.Name, step.Command.Argv, ReadYamlFiles(Path.GetFullPath(step.Folder!.Path, file.Folder))))
            .OfType<string>();
    }

    internal static Dictionary<string, string> ReadYamlFiles(string folder) => !Directory.Exists(folder) ? [] : new DirectoryInfo(folder)
        .EnumerateFiles("*.y*ml", Search).Where(file => file.Length is > 0 and <= MaxFileBytes).Take(MaxFiles).ToDictionary(
            file => Path.GetRelativePath(folder, file.FullName).Replace(Path.DirectorySeparatorChar, '/'),
            file => File.ReadAllText(file.FullName), StringComparer.Ordinal);
}
