using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.Evidence.Anchors;

/// <summary>
/// Opens and writes files with <c>O_APPEND</c>, which .NET streams do not support. The kernel appends every write at the end of the file,
/// even when other processes also write to it.
/// </summary>
public static partial class AppendOnly
{
    private const int ReadWrite = 0x2;
    private const int Create = 0x40;
    private const int Append = 0x400;
    private const int CloseOnExec = 0x80000;
    private const int ExclusiveNow = 2 | 4;
    private const int WouldBlock = 11;
    private const int Interrupted = 4;

    /// <summary>Opens a file for appending, creating it with mode 0600 if needed.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    internal static SafeFileHandle Open(string path)
    {
        var descriptor = Open(path, ReadWrite | Create | Append | CloseOnExec, 0x180);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failed("open", path);
    }

    /// <summary>
    /// Takes an exclusive lock on a file, or returns null if another process holds it. Use a separate lock file, because .NET readers fail
    /// on a locked file.
    /// </summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    internal static SafeFileHandle? Lock(string path)
    {
        var handle = Open(path);
        if (FileLock(handle, ExclusiveNow) == 0) return handle;
        var error = Marshal.GetLastPInvokeError();
        handle.Dispose();
        return error == WouldBlock ? null : throw Failed("lock", path, error);
    }

    /// <summary>Writes all the bytes and flushes them to disk.</summary>
    /// <exception cref="IOException">The write failed. Some bytes may have been written.</exception>
    internal static void Write(SafeFileHandle handle, ReadOnlySpan<byte> bytes, string path)
    {
        while (!bytes.IsEmpty)
        {
            var written = Write(handle, bytes, (nuint)bytes.Length);
            if (written < 0 && Marshal.GetLastPInvokeError() == Interrupted) continue;
            if (written <= 0) throw Failed("write", path);
            bytes = bytes[(int)written..];
        }

        RandomAccess.FlushToDisk(handle);
    }

    /// <summary>Flushes a directory to disk so that a newly created file's entry is durable.</summary>
    /// <exception cref="IOException">The flush failed, so the entry may be lost in a crash.</exception>
    public static void SyncFolder(string folder)
    {
        var descriptor = Open(folder, CloseOnExec, 0);
        if (descriptor < 0) throw Failed("open", folder);
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        if (Sync(handle) != 0) throw Failed("sync", folder);
    }

    private static IOException Failed(string what, string path, int? error = null)
    {
        var cause = new Win32Exception(error ?? Marshal.GetLastPInvokeError());
        return new IOException($"cannot {what} {path}: {cause.Message}", cause);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FileLock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle handle, ReadOnlySpan<byte> bytes, nuint count);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle handle);
}
