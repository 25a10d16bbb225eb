using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>Refers to a process through a pidfd, so that operations never affect another process that reuses its PID.</summary>
internal sealed class ProcessFdHandle : IDisposable
{
    private readonly SafeFileHandle _handle;

    private ProcessFdHandle(SafeFileHandle handle, int pid) => (_handle, Pid) = (handle, pid);

    internal int Pid { get; }

    /// <summary>Opens a handle to the process. Returns null if the process no longer exists.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">
    /// The system is out of memory or file descriptors, so the state of the process is unknown.
    /// </exception>
    internal static ProcessFdHandle? OpenIfExists(int pid)
    {
        var fd = (int)LibC.PidFdOpen(LibC.PidFdOpenNumber, pid, 0);
        if (fd >= 0)
            return new ProcessFdHandle(new SafeFileHandle(fd, ownsHandle: true), pid);
        return Marshal.GetLastPInvokeError() is LibC.NoMemory or LibC.TooManyFilesOnMachine or LibC.TooManyFiles
            ? throw FileDescriptorHelper.CreateErrnoException("pidfd_open")
            : null;
    }

    /// <summary>
    /// Kills the process. Does nothing if this handle is disposed. The descriptor is kept open during the call, so that its number cannot
    /// be reused for another process.
    /// </summary>
    internal void Kill() => TrySendSignal(LibC.SignalKill);

    /// <summary>Sends a signal to the process. Returns false on failure or if this handle is disposed.</summary>
    internal bool TrySendSignal(int signal) => TryUseDescriptor(fd => LibC.PidFdSendSignal(LibC.PidFdSendSignalNumber, fd, signal, 0, 0) == 0);

    /// <summary>Completes when the process exits or the given descriptor becomes readable.</summary>
    internal Task WaitForExitOrReadableAsync(SafeFileHandle readable) => DescriptorPoller.Shared.WaitUntilEitherReadableAsync(_handle, readable);

    /// <summary>Completes when the process exits.</summary>
    internal Task WaitUntilExitedAsync() => DescriptorPoller.Shared.WaitUntilEitherReadableAsync(_handle, _handle);

    /// <summary>Returns the parent's PID in this process's PID namespace, or null if the process has exited.</summary>
    internal int? GetParentPid() => ReadStatusField("PPid:");

    /// <summary>Returns the effective user ID in this process's user namespace, or null if the process has exited.</summary>
    internal int? GetEffectiveUserId() => ReadStatusField("Uid:", column: 1);

    /// <summary>
    /// Blocks until the process exits or the timeout expires, so call it only when the exit is imminent. Also returns true if this handle
    /// is disposed, because its owner has then ended the process.
    /// </summary>
    internal bool WaitForExit(TimeSpan timeout) => TryUseDescriptor(fd => PollForExit(fd, timeout)) || _handle.IsClosed;

    /// <summary>Reaps the process if it is a child of this one, so that it does not remain a zombie.</summary>
    /// <returns>The wait status, or null if the process is not a child or has not exited.</returns>
    internal unsafe int? ReapIfExited()
    {
        int status;
        return LibC.WaitPid(Pid, &status, LibC.NoHang) == Pid ? status : null;
    }

    /// <summary>Duplicates one of the process's file descriptors with <c>pidfd_getfd</c>. Returns a negative value on failure.</summary>
    internal int DuplicateDescriptor(nint syscallNumber, int targetFd)
    {
        var duplicate = -1;
        TryUseDescriptor(fd => (duplicate = (int)LibC.PidFdGetFd(syscallNumber, fd, targetFd, 0)) >= 0);
        return duplicate;
    }

    public void Dispose() => _handle.Dispose();

    private static unsafe bool PollForExit(int fd, TimeSpan timeout)
    {
        const int interrupted = 4;
        var request = new LibC.PollRequest { Fd = fd, Events = LibC.PollIn };
        var startedAt = Environment.TickCount64;
        while (true)
        {
            var remainingMs = Math.Max(0, (long)timeout.TotalMilliseconds - (Environment.TickCount64 - startedAt));
            var ready = LibC.Poll(&request, 1, (int)remainingMs);
            // Retry on `EINTR`. Any signal, such as `SIGCHLD` for another child, interrupts the call.
            if (ready < 0 && Marshal.GetLastPInvokeError() == interrupted) continue;
            return ready > 0;
        }
    }

    private bool TryUseDescriptor(Func<int, bool> action)
    {
        var addedRef = false;
        try
        {
            _handle.DangerousAddRef(ref addedRef);
            return action((int)_handle.DangerousGetHandle());
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
        finally
        {
            if (addedRef)
                _handle.DangerousRelease();
        }
    }

    private int? ReadStatusField(string field, int column = 0)
    {
        try
        {
            var line = File.ReadLines($"/proc/{Pid}/status").FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal));
            // The status file was read by PID, so the value is valid only if the pidfd confirms that the process is still running.
            return line is null || WaitForExit(TimeSpan.Zero)
                ? null
                : int.Parse(line[field.Length..].Split('\t', StringSplitOptions.RemoveEmptyEntries)[column], CultureInfo.InvariantCulture);
        }
        catch (IOException) when (WaitForExit(TimeSpan.Zero))
        {
            return null;
        }
    }
}
