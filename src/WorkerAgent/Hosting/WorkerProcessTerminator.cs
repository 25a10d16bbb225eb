using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Exits the process after killing all of its sandboxes and removing their cgroups. This includes sandboxes that have just started and
/// would not yet die with their parent.
/// </summary>
internal static class WorkerProcessTerminator
{
    /// <summary>Kills all sandboxes and exits the process with the given code (0 by default, as for a graceful stop). Never returns.</summary>
    /// <param name="deleteDataFolder">Whether to delete the data folder too.</param>
    internal static Task<int> KillSandboxesAndExitAsync(string dataFolder, int exitCode = 0, bool deleteDataFolder = false) =>
        ProcessSpawnerThread.Shared.RunOnThreadAsync(() =>
    {
        // This runs on the only thread that starts sandboxes, so no new one can appear. Repeat the sweep to catch a process that was
        // forking when it was killed.
        while (OrphanedSandboxKiller.KillByLabel(SandboxInfrastructure.GetSandboxLabel(dataFolder)) > 0)
        {
        }

        CgroupFolderTracker.RemoveAllForShutdown();
        if (deleteDataFolder)
            DeleteFolderQuietly(dataFolder);
        Environment.Exit(exitCode);
        return exitCode;
    });

    private static void DeleteFolderQuietly(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Another thread is still writing to the folder. It ends when this process exits.
        }
    }
}
