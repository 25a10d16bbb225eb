using System.CommandLine;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Cli.Dev.Demo.Kube;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Implements <c>cavra reset</c>, which deletes the local instance's data.</summary>
internal static class ResetCommand
{
    // Files that identify a Cavra data directory. Nothing is deleted unless at least one of them exists.
    private static readonly string[] MarkerFiles =
        [PrivateDatabaseLocation.LocationFileName, "up.lock", "keys/issuer.key", "keys/installation.key", "keys/evidence.key", "keys/worker-ca.key"];

    internal static Command Create(CliContext context)
    {
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt" };
        var command = new Command("reset",
            "Delete the local instance's data\nDeletes the data directory, including the database, keys and logs. Stop the instance first.")
        {
            yes,
        };
        command.SetAction(async parsed =>
        {
            // Use the same directory that `up` would use here. Never search parent directories.
            var data = DataDirectory.FromConfiguredPath(context.GetVariable("CAVRA_DATA"), context.CurrentDirectory);
            if (!Directory.Exists(data.Root))
            {
                await context.Out.WriteLineAsync($"cavra: nothing to delete at {data.Root}");
                return ExitCodes.Ok;
            }
            if (!Array.Exists(MarkerFiles, m => Path.Exists(Path.Combine(data.Root, m))))
                throw new CliFailureException($"{data.Root} does not look like a Cavra data directory; nothing was deleted.");
            using var instanceLock = DataDirectoryLock.TryAcquire(data)
                ?? throw new CliFailureException($"an instance is running in {data.Root}. Stop it first: {context.CommandName} down");
            if (!parsed.GetValue(yes) && !await PromptForConfirmationAsync(context, data.Root)) return ExitCodes.Failed;
            await OrphanedProcessCleaner.StopOrphansAsync(context, data);
            await DemoHostCleanup.TryRemoveAsync(context, data);
            await DemoKubeLauncher.TryStopAsync(context, data);
            await DemoDatabaseServer.TryStopAsync(context, data);
            var kept = DeleteInstanceData(data);
            await context.Out.WriteLineAsync($"cavra: deleted {(Directory.Exists(data.Root) ? "Cavra's files in " : "")}{data.Root}");
            foreach (var (path, reason) in kept) await context.Out.WriteLineAsync(
                $"cavra: kept {path}: {reason}. Delete it manually if it is no longer needed.");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task<bool> PromptForConfirmationAsync(CliContext context, string root)
    {
        if (!context.CanPrompt)
            throw new CliFailureException(
                "cannot prompt for confirmation without a terminal. Pass --yes to delete the data directory.", ExitCodes.Usage);
        await context.Out.WriteAsync($"Delete {root} with its database, keys and logs? Type yes: ");
        await context.Out.FlushAsync();
        var answer = await context.In.ReadLineAsync(context.CancellationToken);
        if (answer?.Trim() == "yes") return true;
        await context.Out.WriteLineAsync("cavra: nothing was deleted");
        return false;
    }

    /// <summary>Deletes the files that Cavra created in the data directory, and the directory itself if it is then empty.</summary>
    /// <returns>The paths that were kept, each with the reason.</returns>
    private static List<(string Path, string Why)> DeleteInstanceData(DataDirectory data)
    {
        var kept = new List<(string, string)>();
        try
        {
            // If the data directory is a symlink, operate on its target.
            var resolved = new DataDirectory(new DirectoryInfo(data.Root).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? data.Root);
            if (PrivateDatabaseLocation.FromDataDirectory(resolved.Root) is { } location && !location.IsInsideDataDirectory(resolved.Root))
            {
                if (location.OtherOwner is { } owner) kept.Add((location.HomeDirectory, $"that database belongs to {owner}"));
                // Cavra wrote the file that records this location, but delete the location only if it contains a PostgreSQL data directory.
                else if (Directory.Exists(Path.Combine(location.HomeDirectory, "pgdata"))) Directory.Delete(location.HomeDirectory, recursive: true);
            }
            foreach (var entry in resolved.ManagedEntries) DeleteEntry(entry);
            kept.AddRange(
                Directory.GetFileSystemEntries(resolved.Root).Order(StringComparer.Ordinal).Select(e => (e, "it was not created by Cavra")));
            if (Directory.GetFileSystemEntries(resolved.Root).Length > 0) return kept;
            Directory.Delete(resolved.Root);
            if (resolved != data) File.Delete(data.Root);
            return kept;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"could not delete all of {data.Root}: {e.Message}");
        }
    }

    // For a symlink, deletes only the link and not its target.
    private static void DeleteEntry(string path)
    {
        if (Directory.Exists(path) && new DirectoryInfo(path).LinkTarget is null) Directory.Delete(path, recursive: true);
        else File.Delete(path);
    }
}
