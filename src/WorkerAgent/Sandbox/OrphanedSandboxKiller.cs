using System.Security.Cryptography;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Kills the sandboxes left by a dead worker that used the same data folder. bwrap dies with its parent, except for a brief moment at
/// startup, and a step must never keep running unsupervised.
/// </summary>
internal static class OrphanedSandboxKiller
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the label that identifies a data folder's sandboxes, regardless of which process created them.</summary>
    internal static string GetSandboxLabel(string dataFolder) =>
        "cavra-step-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Path.GetFullPath(dataFolder))))[..16];

    /// <summary>
    /// Kills every process whose <c>argv[0]</c> is <paramref name="label"/> and waits for it to exit. Returns the number of processes
    /// killed.
    /// </summary>
    internal static int KillByLabel(string label)
    {
        var labelBytes = Encoding.UTF8.GetBytes(label + "\0");
        var killed = 0;
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) || !HasProcessLabel(folder, labelBytes))
                continue;
            using var process = ProcessFdHandle.OpenIfExists(pid);
            // Check the label again after opening the pidfd, in case the PID was reused in between.
            if (process is null || !HasProcessLabel(folder, labelBytes))
                continue;
            process.Kill();
            process.WaitForExit(ExitTimeout);
            killed++;
        }

        return killed;
    }

    private static bool HasProcessLabel(string procFolder, byte[] labelBytes)
    {
        try
        {
            return File.ReadAllBytes(procFolder + "/cmdline").AsSpan().StartsWith(labelBytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
