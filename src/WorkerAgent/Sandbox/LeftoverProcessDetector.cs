using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Detects the processes that a command leaves running. bwrap's inner init process outlives the command while other processes remain, but
/// its outer monitor process exits with the command and kills the rest. This class therefore suspends the monitor and waits on the eventfd
/// that init uses to signal the command's exit.
/// </summary>
internal sealed class LeftoverProcessDetector : IDisposable
{
    private const nint PidFdGetFdNumber = 438;

    /// <summary>How long to wait for processes that are about to exit, such as a <c>tee</c> that the command wrote to.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly ProcessFdHandle _monitor;
    private readonly ProcessFdHandle _init;
    private readonly SafeFileHandle _exitEvent;

    private LeftoverProcessDetector(ProcessFdHandle monitor, ProcessFdHandle init, SafeFileHandle exitEvent) =>
        (_monitor, _init, _exitEvent) = (monitor, init, exitEvent);

    /// <summary>Starts watching a sandbox whose command is waiting at its start barrier.</summary>
    /// <returns>Null if this process is not allowed to inspect the monitor process.</returns>
    internal static LeftoverProcessDetector? AttachToSandbox(ProcessFdHandle monitor, ProcessFdHandle init)
    {
        try
        {
            var events = Directory.EnumerateFileSystemEntries($"/proc/{monitor.Pid}/fd").Where(IsEventFd).ToList();
            if (events.Count != 1)
                return null;
            var number = int.Parse(Path.GetFileName(events[0]), CultureInfo.InvariantCulture);
            if (monitor.DuplicateDescriptor(PidFdGetFdNumber, number) is not (>= 0 and var eventFd))
                return null;
            var detector = new LeftoverProcessDetector(monitor, init, new SafeFileHandle(eventFd, ownsHandle: true));
            monitor.TrySendSignal(LibC.SignalStop);
            return detector;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Waits for the command to exit, then resumes the monitor so that the sandbox shuts down.</summary>
    /// <param name="ignoredName">The name of processes that are killed without a grace period and are not reported.</param>
    /// <param name="isInterrupted">Whether to wait for the others until they are killed. A shell can exit while its program is still saving.</param>
    /// <returns>The names of the processes that were still running. Empty if the sandbox was killed.</returns>
    internal async Task<ImmutableArray<string>> WaitForLeftoverProcessesAsync(string? ignoredName, Func<bool> isInterrupted)
    {
        try
        {
            await _init.WaitForExitOrReadableAsync(_exitEvent);
            var exitedAt = Environment.TickCount64;
            Task? initExit = null;
            while (true)
            {
                var names = GetLeftoverProcessNames().RemoveAll(name => name == ignoredName);
                if (names.IsEmpty || (Environment.TickCount64 - exitedAt >= GracePeriod.TotalMilliseconds && !isInterrupted()))
                    return names;
                // Init does not exit while an ignored process is running, so poll as well.
                await Task.WhenAny(initExit ??= _init.WaitUntilExitedAsync(), Task.Delay(PollInterval));
            }
        }
        finally
        {
            _monitor.TrySendSignal(LibC.SignalContinue);
        }
    }

    public void Dispose() => _exitEvent.Dispose();

    private static bool IsEventFd(string path) => new FileInfo(path).LinkTarget == "anon_inode:[eventfd]";

    /// <summary>
    /// Returns the names of init's children. Init reaps the command before it signals the exit, and adopts every process that the command
    /// leaves.
    /// </summary>
    private ImmutableArray<string> GetLeftoverProcessNames()
    {
        try
        {
            var children = File.ReadAllText($"/proc/{_init.Pid}/task/{_init.Pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return _init.WaitForExit(TimeSpan.Zero) ? [] : [.. children.Select(ReadProcessName).OfType<string>()];
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>Returns the process's name, or null if it has exited.</summary>
    private static string? ReadProcessName(string pid)
    {
        try
        {
            // The format is `12 (name) S ...`, and the name may contain any character, including parentheses.
            var stat = File.ReadAllText($"/proc/{pid}/stat");
            var end = stat.LastIndexOf(')');
            return stat[end + 2] is 'Z' or 'X' ? null : stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..end];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
