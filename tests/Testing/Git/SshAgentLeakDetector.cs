using System.Runtime.InteropServices;

namespace Cavra.Actors.Testing.Git;

/// <summary>Detects ssh-agent processes that outlive the command that started them.</summary>
public static partial class SshAgentLeakDetector
{
    private const int SetChildSubreaper = 36;

    /// <summary>Makes this process adopt its orphaned descendants, like a server that runs an in-process worker.</summary>
    public static void BecomeSubreaper() => _ = Prctl(SetChildSubreaper, 1, 0, 0, 0);

    /// <summary>Returns the <c>/proc</c> stat lines of ssh-agent processes that are children of this process, including zombies.</summary>
    public static IReadOnlyList<string> FindLeakedProcesses()
    {
        var parentPidField = string.Create(CultureInfo.InvariantCulture, $" {Environment.ProcessId} ");
        return [.. Directory.EnumerateDirectories("/proc").Select(ReadProcessStat)
            .Where(s => s.Contains("(ssh-agent)", StringComparison.Ordinal) && s.Split(") ")[1][1..].StartsWith(parentPidField, StringComparison.Ordinal))];
    }

    private static string ReadProcessStat(string processFolder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(processFolder, "stat"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder is not a process, or the process has just exited.
            return "";
        }
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Prctl(int option, nuint value, nuint second, nuint third, nuint fourth);
}
