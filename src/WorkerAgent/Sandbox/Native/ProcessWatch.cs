using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>A process held by descriptor, so that its number can be given away again without us hitting a stranger.</summary>
internal sealed class ProcessWatch : IDisposable
{
    private readonly SafeFileHandle _handle;

    private ProcessWatch(SafeFileHandle handle, int pid) => (_handle, Pid) = (handle, pid);

    internal int Pid { get; }

    /// <returns>Null when the process is already gone.</returns>
    /// <exception cref="System.ComponentModel.Win32Exception">Not known, for want of memory or of a free descriptor.</exception>
    internal static ProcessWatch? TryOpen(int pid)
    {
        var fd = (int)LibC.PidFdOpen(LibC.PidFdOpenNumber, pid, 0);
        if (fd >= 0)
            return new ProcessWatch(new SafeFileHandle(fd, ownsHandle: true), pid);
        return Marshal.GetLastPInvokeError() is LibC.NoMemory or LibC.TooManyFilesOnMachine or LibC.TooManyFiles
            ? throw OwnedFd.Failed("pidfd_open")
            : null;
    }

    /// <summary>
    /// Kills it; nothing when the watch has been let go. The descriptor is held meanwhile: its number could be another process's otherwise.
    /// </summary>
    internal void Kill() => Send(LibC.SignalKill);

    /// <summary>Sends a signal; nothing when the watch has been let go.</summary>
    internal bool Send(int signal) => Held(fd => LibC.PidFdSendSignal(LibC.PidFdSendSignalNumber, fd, signal, 0, 0) == 0);

    /// <summary>Ends when the process has ended, or something else can be read.</summary>
    internal Task WhenGoneOr(SafeFileHandle readable) => Readiness.Shared.WhenAny(_handle, readable);

    /// <summary>Ends when the process has ended.</summary>
    internal Task WhenGone() => Readiness.Shared.WhenAny(_handle, _handle);

    /// <summary>The parent's number, as this process sees it; null when the process has ended.</summary>
    internal int? Parent() => Number("PPid:");

    /// <summary>The effective user, as this process sees it; null when the process has ended.</summary>
    internal int? EffectiveUser() => Number("Uid:", place: 1);

    /// <summary>
    /// Waits until the process has ended. Blocks its thread; the caller has already made sure that the end is near. A watch that was let go
    /// counts as ended: its owner has seen to that.
    /// </summary>
    internal bool WaitGone(TimeSpan limit) => Held(fd => Poll(fd, limit)) || _handle.IsClosed;

    /// <summary>Takes the process's exit status if it is a child of ours, so that it does not stay as a zombie.</summary>
    /// <returns>The wait status, or null when it is not our child or has not ended.</returns>
    internal unsafe int? Reap()
    {
        int status;
        return LibC.WaitPid(Pid, &status, LibC.NoHang) == Pid ? status : null;
    }

    /// <summary>A copy of one of its descriptors (pidfd_getfd), negative when that may not be.</summary>
    internal int TakeDescriptor(nint call, int number)
    {
        var taken = -1;
        Held(fd => (taken = (int)LibC.PidFdGetFd(call, fd, number, 0)) >= 0);
        return taken;
    }

    public void Dispose() => _handle.Dispose();

    private static unsafe bool Poll(int fd, TimeSpan limit)
    {
        const int interrupted = 4;
        var request = new LibC.PollRequest { Fd = fd, Events = LibC.PollIn };
        var began = Environment.TickCount64;
        while (true)
        {
            var left = Math.Max(0, (long)limit.TotalMilliseconds - (Environment.TickCount64 - began));
            var ready = LibC.Poll(&request, 1, (int)left);
            // Any signal ends the call, such as that of another child's end: it says nothing about this process.
            if (ready < 0 && Marshal.GetLastPInvokeError() == interrupted) continue;
            return ready > 0;
        }
    }

    private bool Held(Func<int, bool> action)
    {
        var held = false;
        try
        {
            _handle.DangerousAddRef(ref held);
            return action((int)_handle.DangerousGetHandle());
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
        finally
        {
            if (held)
                _handle.DangerousRelease();
        }
    }

    private int? Number(string field, int place = 0)
    {
        try
        {
            var line = File.ReadLines($"/proc/{Pid}/status").FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal));
            // Read by number: it counts only while the descriptor says that the process has not ended.
            return line is null || WaitGone(TimeSpan.Zero)
                ? null
                : int.Parse(line[field.Length..].Split('\t', StringSplitOptions.RemoveEmptyEntries)[place], CultureInfo.InvariantCulture);
        }
        catch (IOException) when (WaitGone(TimeSpan.Zero))
        {
            return null;
        }
    }
}
