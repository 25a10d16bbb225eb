using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Galaxy;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Installs the Ansible roles and collections that a runbook's folders require, on the machine that applies the runbook.</summary>
internal sealed class RunbookRequirementsInstaller(CliContext context, CliOutputPrinter printer)
{
    private readonly GalaxyOptions _options = GalaxyOptions.Parse(context.GetVariable(GalaxyOptions.VariableName), context.GetVariable);

    /// <summary>Installs a folder's requirements. Returns null if it has none, or if no downloads are allowed.</summary>
    /// <exception cref="IOException">The installation failed.</exception>
    internal async Task<InstalledRequirements?> InstallAsync(RunbookFile file, string folderPath, CancellationToken cancellationToken)
    {
        var folder = Path.GetFullPath(folderPath, file.Folder);
        if (InstalledRequirements.FindFiles(folder, file.GetPlaybookDirectories(folderPath)) is not [var first, ..] files) return null;
        if (_options.AllowedHosts.Count == 0)
        {
            printer.PrintStatus($"note: {Path.Join(folderPath, first)} was not installed, so its roles and collections must already be in the playbook's folder or on "
                + $"the worker. To install them, add the servers that host them to {GalaxyOptions.VariableName}.");
            return null;
        }

        var installed = await InstalledRequirements.InstallAsync(folder, files, Path.GetTempPath(), _options, cancellationToken);
        foreach (var line in installed.LockLines) printer.PrintStatus($"folder {folderPath}: downloaded {line}");
        return installed;
    }

    /// <summary>Writes the lock file of each folder that has requirements.</summary>
    internal async Task WriteLockFilesAsync(RunbookFile file, CancellationToken cancellationToken)
    {
        if (_options.AllowedHosts.Count == 0)
            throw new CliFailureException($"No download servers are configured. Add the servers that host the roles and collections to {GalaxyOptions.VariableName}.",
                ExitCodes.Usage);
        var hasRequirements = false;
        foreach (var path in file.GetFolderPaths())
        {
            try
            {
                using var installed = await InstallAsync(file, path, cancellationToken);
                if (installed is null) continue;
                hasRequirements = true;
                var lockFile = Path.Combine(Path.GetFullPath(path, file.Folder), InstalledRequirements.LockFileName);
                await File.WriteAllLinesAsync(lockFile, installed.LockLines, cancellationToken);
                printer.PrintStatus($"wrote {lockFile}");
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new CliFailureException($"folder {path}: {error.Message}", ExitCodes.Usage);
            }
        }

        if (!hasRequirements) printer.PrintStatus($"{file.Path}: nothing to lock, because none of the Ansible steps has a requirements.yml in its folder");
    }
}
