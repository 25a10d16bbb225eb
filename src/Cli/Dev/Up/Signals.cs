using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Sends POSIX signals to processes and waits for processes to exit.</summary>
internal static partial class Signals
{
    internal const int Interrupt = 2;
    internal const int Quit = 3;
    internal const int Kill = 9;
    internal const int Terminate = 15;
    internal const int Continue = 18;
    internal const int Stop = 19;

    /// <summary>Sends a signal to a process. Returns false if the process does not exist.</summary>
    internal static bool Send(int pid, int signal) => pid > 1 && SystemKill(pid, signal) == 0;

    /// <summary>Returns whether the process is running and its command line contains the given text.</summary>
    internal static bool Runs(int pid, string inCommandLine)
    {
        if (pid <= 1) return false;
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Contains(inCommandLine, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns whether the process is a running Cavra CLI, started from either the build output or the installed command.</summary>
    internal static bool IsCavra(int pid) => Runs(pid, "Cavra.Actors.Cli") || Runs(pid, "cavra\0");

    /// <summary>Waits for a process that is not a child of this one to exit. Returns false on timeout.</summary>
    internal static Task<bool> EndedAsync(int pid, string inCommandLine, TimeSpan atMost, CliContext context) =>
        EndedAsync(() => Runs(pid, inCommandLine), atMost, context);

    /// <summary>Polls until <paramref name="runs"/> returns false. Returns false on timeout.</summary>
    internal static async Task<bool> EndedAsync(Func<bool> runs, TimeSpan atMost, CliContext context)
    {
        var started = context.Time.GetTimestamp();
        while (runs())
        {
            if (context.Time.GetElapsedTime(started) > atMost) return false;
            await context.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
        }
        return true;
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SystemKill(int pid, int signal);
}
