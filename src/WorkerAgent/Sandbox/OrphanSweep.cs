using System.Security.Cryptography;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Kills the sandboxes left by a dead worker that used the same data folder. bwrap dies with its parent, except for a brief moment at
/// startup, and a step must never keep running unsupervised.
/// </summary>
internal static class OrphanSweep
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>Returns the label that identifies a data folder's sandboxes, regardless of which process created them.</summary>
    internal static string LabelFor(string dataFolder) =>
        "cavra-step-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Path.GetFullPath(dataFolder))))[..16];

    /// <summary>
    /// Kills every process whose <c>argv[0]</c> is <paramref name="label"/> and waits for it to exit. Returns the number of processes
    /// killed.
    /// </summary>
    internal static int Run(string label)
    {
        var wanted = Encoding.UTF8.GetBytes(label + "\0");
        var killed = 0;
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) || !Names(folder, wanted))
                continue;
            using var process = ProcessWatch.TryOpen(pid);
            // Check the label again after opening the pidfd, in case the PID was reused in between.
            if (process is null || !Names(folder, wanted))
                continue;
            process.Kill();
            process.WaitGone(Limit);
            killed++;
        }

        return killed;
    }

    private static bool Names(string folder, byte[] wanted)
    {
        try
        {
            return File.ReadAllBytes(folder + "/cmdline").AsSpan().StartsWith(wanted);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
