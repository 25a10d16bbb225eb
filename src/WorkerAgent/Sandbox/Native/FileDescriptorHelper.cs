using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Creates and writes to file descriptors. All of them are close-on-exec, so a child process inherits one only if it is passed explicitly.
/// </summary>
internal static class FileDescriptorHelper
{
    /// <summary>Creates a pipe and returns its read and write ends.</summary>
    internal static unsafe (SafeFileHandle Read, SafeFileHandle Write) CreatePipe()
    {
        var ends = stackalloc int[2];
        if (LibC.Pipe2(ends, LibC.CloseOnExec) != 0)
            throw CreateErrnoException("pipe2");
        return (new SafeFileHandle(ends[0], ownsHandle: true), new SafeFileHandle(ends[1], ownsHandle: true));
    }

    /// <summary>
    /// Creates a pipe with one descriptor that is open for both reading and writing. Its reader never sees end-of-file, so the barrier
    /// stays closed if the process that should release it dies.
    /// </summary>
    internal static SafeFileHandle CreateBarrierPipe()
    {
        var (read, write) = CreatePipe();
        using (read)
        using (write)
            return OpenFile($"/proc/self/fd/{(int)read.DangerousGetHandle()}", LibC.OpenReadWrite);
    }

    /// <summary>Transfers ownership of the descriptor from <paramref name="handle"/> to a new pipe handle.</summary>
    internal static SafePipeHandle ToPipeHandle(SafeFileHandle handle)
    {
        var pipeHandle = new SafePipeHandle(handle.DangerousGetHandle(), ownsHandle: true);
        handle.SetHandleAsInvalid();
        return pipeHandle;
    }

    internal static SafeFileHandle OpenFile(string path, int flags)
    {
        var fd = LibC.Open(path, flags | LibC.CloseOnExec);
        return fd >= 0 ? new SafeFileHandle(fd, ownsHandle: true) : throw CreateErrnoException("open");
    }

    /// <summary>Creates an anonymous in-memory file that contains <paramref name="content"/>, positioned at its start.</summary>
    internal static SafeFileHandle CreateMemoryFile(string name, ReadOnlyMemory<byte> content) => CreateMemoryFile(name, [content]);

    /// <summary>Creates an anonymous in-memory file from several segments, without concatenating them in memory first.</summary>
    internal static SafeFileHandle CreateMemoryFile(string name, IEnumerable<ReadOnlyMemory<byte>> content)
    {
        const uint closeOnExec = 1;
        var fd = LibC.MemfdCreate(name, closeOnExec);
        if (fd < 0)
            throw CreateErrnoException("memfd_create");
        var handle = new SafeFileHandle(fd, ownsHandle: true);
        foreach (var piece in content)
            WriteAllBytes(handle, piece.Span);
        if (LibC.Seek(fd, 0, 0) != 0)
            throw CreateErrnoException("lseek");
        return handle;
    }

    /// <summary>Writes all bytes to the descriptor, retrying when interrupted.</summary>
    /// <exception cref="ObjectDisposedException">The descriptor is closed, and its number may now refer to another file.</exception>
    internal static unsafe void WriteAllBytes(SafeFileHandle handle, ReadOnlySpan<byte> content)
    {
        const int interrupted = 4;
        var addedRef = false;
        handle.DangerousAddRef(ref addedRef);
        try
        {
            fixed (byte* start = content)
            {
                for (var offset = 0; offset < content.Length;)
                {
                    var written = LibC.Write((int)handle.DangerousGetHandle(), start + offset, content.Length - offset);
                    if (written < 0 && Marshal.GetLastPInvokeError() == interrupted)
                        continue;
                    if (written <= 0)
                        throw CreateErrnoException("write");
                    offset += (int)written;
                }
            }
        }
        finally
        {
            handle.DangerousRelease();
        }
    }

    internal static Win32Exception CreateErrnoException(string operation)
    {
        var error = Marshal.GetLastPInvokeError();
        return new Win32Exception(error, $"{operation}: {Marshal.GetPInvokeErrorMessage(error)}");
    }
}
