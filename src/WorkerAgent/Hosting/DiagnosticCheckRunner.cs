namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Runs a diagnostic sandbox check in a scratch folder, and cleans up if the check is interrupted.</summary>
internal static class DiagnosticCheckRunner
{
    // The exit code that shells use for a program terminated by SIGINT.
    private const int InterruptedExitCode = 130;

    /// <summary>Runs the check and returns its exit code.</summary>
    /// <param name="check">Receives the folder and returns the exit code.</param>
    /// <param name="existingFolder">A folder to use and keep, or null to use a temporary one.</param>
    internal static async Task<int> RunInScratchFolderAsync(Func<string, Task<int>> check, string? existingFolder = null)
    {
        using var signals = new ShutdownSignalListener();
        var folder = existingFolder ?? Directory.CreateTempSubdirectory("cavra-check-").FullName;
        var checkTask = check(folder);
        if (await Task.WhenAny(checkTask, signals.FirstSignal) != checkTask)
            return await WorkerProcessTerminator.KillSandboxesAndExitAsync(folder, InterruptedExitCode, deleteDataFolder: existingFolder is null);
        try
        {
            return await checkTask;
        }
        finally
        {
            if (existingFolder is null)
                Directory.Delete(folder, recursive: true);
        }
    }
}
