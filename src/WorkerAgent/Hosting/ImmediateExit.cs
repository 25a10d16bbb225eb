using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Exits the process after killing all of its sandboxes and removing their cgroups. This includes sandboxes that have just started and
/// would not yet die with their parent.
/// </summary>
internal static class ImmediateExit
{
    /// <summary>Kills all sandboxes and exits the process with the given code (0 by default, as for a graceful stop). Never returns.</summary>
    /// <param name="isTemporary">Whether to delete the data folder too.</param>
    internal static Task<int> Run(string dataFolder, int code = 0, bool isTemporary = false) => Spawner.Shared.Run(() =>
    {
        // This runs on the only thread that starts sandboxes, so no new one can appear. Repeat the sweep to catch a process that was
        // forking when it was killed.
        while (OrphanSweep.Run(SandboxSetup.LabelFor(dataFolder)) > 0)
        {
        }

        CgroupFolders.End();
        if (isTemporary)
            Remove(dataFolder);
        Environment.Exit(code);
        return code;
    });

    private static void Remove(string folder)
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
