namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Runs a diagnostic sandbox check in a scratch folder, and cleans up if the check is interrupted.</summary>
internal static class MachineLook
{
    // The exit code that shells use for a program terminated by SIGINT.
    private const int Interrupted = 130;

    /// <summary>Runs the check and returns its exit code.</summary>
    /// <param name="report">Receives the folder and returns the exit code.</param>
    /// <param name="given">A folder to use and keep, or null to use a temporary one.</param>
    internal static async Task<int> Run(Func<string, Task<int>> report, string? given = null)
    {
        using var signals = new StopSignals();
        var folder = given ?? Directory.CreateTempSubdirectory("cavra-check-").FullName;
        var reporting = report(folder);
        if (await Task.WhenAny(reporting, signals.First) != reporting)
            return await ImmediateExit.Run(folder, Interrupted, isTemporary: given is null);
        try
        {
            return await reporting;
        }
        finally
        {
            if (given is null)
                Directory.Delete(folder, recursive: true);
        }
    }
}
