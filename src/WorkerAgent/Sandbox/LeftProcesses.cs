using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Detects the processes that a command leaves running. bwrap's inner init process outlives the command while other processes remain, but
/// its outer monitor process exits with the command and kills the rest. This class therefore suspends the monitor and waits on the eventfd
/// that init uses to signal the command's exit.
/// </summary>
internal sealed class LeftProcesses : IDisposable
{
    private const nint TakeDescriptorNumber = 438;

    /// <summary>How long to wait for processes that are about to exit, such as a <c>tee</c> that the command wrote to.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly ProcessWatch _monitor;
    private readonly ProcessWatch _init;
    private readonly SafeFileHandle _ended;

    private LeftProcesses(ProcessWatch monitor, ProcessWatch init, SafeFileHandle ended) => (_monitor, _init, _ended) = (monitor, init, ended);

    /// <summary>Starts watching a sandbox whose command is waiting at its start barrier.</summary>
    /// <returns>Null if this process is not allowed to inspect the monitor process.</returns>
    internal static LeftProcesses? Watch(ProcessWatch monitor, ProcessWatch init)
    {
        try
        {
            var events = Directory.EnumerateFileSystemEntries($"/proc/{monitor.Pid}/fd").Where(IsEvent).ToList();
            if (events.Count != 1)
                return null;
            var number = int.Parse(Path.GetFileName(events[0]), CultureInfo.InvariantCulture);
            if (monitor.TakeDescriptor(TakeDescriptorNumber, number) is not (>= 0 and var taken))
                return null;
            var watch = new LeftProcesses(monitor, init, new SafeFileHandle(taken, ownsHandle: true));
            monitor.Send(LibC.SignalStop);
            return watch;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Waits for the command to exit, then resumes the monitor so that the sandbox shuts down.</summary>
    /// <returns>The names of the processes that were still running. Empty if the sandbox was killed.</returns>
    internal async Task<ImmutableArray<string>> End()
    {
        try
        {
            await _init.WhenGoneOr(_ended);
            if (Names().IsEmpty)
                return [];
            await Task.WhenAny(_init.WhenGone(), Task.Delay(Grace));
            return Names();
        }
        finally
        {
            _monitor.Send(LibC.SignalContinue);
        }
    }

    public void Dispose() => _ended.Dispose();

    private static bool IsEvent(string path) => new FileInfo(path).LinkTarget == "anon_inode:[eventfd]";

    /// <summary>
    /// Returns the names of init's children. Init reaps the command before it signals the exit, and adopts every process that the command
    /// leaves.
    /// </summary>
    private ImmutableArray<string> Names()
    {
        try
        {
            var children = File.ReadAllText($"/proc/{_init.Pid}/task/{_init.Pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return _init.WaitGone(TimeSpan.Zero) ? [] : [.. children.Select(NameOf).OfType<string>()];
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>Returns the process's name, or null if it has exited.</summary>
    private static string? NameOf(string process)
    {
        try
        {
            // The format is `12 (name) S ...`, and the name may contain any character, including parentheses.
            var stat = File.ReadAllText($"/proc/{process}/stat");
            var end = stat.LastIndexOf(')');
            return stat[end + 2] is 'Z' or 'X' ? null : stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..end];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
