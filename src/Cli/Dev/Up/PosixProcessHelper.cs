using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Sends POSIX signals to processes and waits for processes to exit.</summary>
internal static partial class PosixProcessHelper
{
    internal const int SigInt = 2;
    internal const int SigQuit = 3;
    internal const int SigKill = 9;
    internal const int SigTerm = 15;
    internal const int SigCont = 18;
    internal const int SigStop = 19;

    /// <summary>Sends a signal to a process. Returns false if the process does not exist.</summary>
    internal static bool SendSignal(int pid, int signal) => pid > 1 && NativeKill(pid, signal) == 0;

    /// <summary>Returns whether the process is running and its command line contains the given text.</summary>
    internal static bool IsRunning(int pid, string commandText)
    {
        if (pid <= 1) return false;
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Contains(commandText, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns whether the process is a running Cavra CLI, started from either the build output or the installed command.</summary>
    internal static bool IsCavraCliProcess(int pid) => IsRunning(pid, "Cavra.Actors.Cli") || IsRunning(pid, "cavra\0");

    /// <summary>Waits for a process that is not a child of this one to exit. Returns false on timeout.</summary>
    internal static Task<bool> WaitForExitAsync(int pid, string commandText, TimeSpan timeout, CliContext context) =>
        WaitForExitAsync(() => IsRunning(pid, commandText), timeout, context);

    /// <summary>Polls until <paramref name="isRunning"/> returns false. Returns false on timeout.</summary>
    internal static async Task<bool> WaitForExitAsync(Func<bool> isRunning, TimeSpan timeout, CliContext context)
    {
        var started = context.Time.GetTimestamp();
        while (isRunning())
        {
            if (context.Time.GetElapsedTime(started) > timeout) return false;
            await context.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
        }
        return true;
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int NativeKill(int pid, int signal);
}
