using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.Evidence.Anchors;

/// <summary>
/// Opens and writes files with <c>O_APPEND</c>, which .NET streams do not support. The kernel appends every write at the end of the file,
/// even when other processes also write to it.
/// </summary>
[SupportedOSPlatform("linux")]
public static partial class AppendOnlyFile
{
    private const int ReadWrite = 0x2;
    private const int Create = 0x40;
    private const int Append = 0x400;
    private const int CloseOnExec = 0x80000;
    private const int LockExclusiveNonBlocking = 2 | 4;
    private const int WouldBlock = 11;
    private const int Interrupted = 4;

    /// <summary>Opens a file for appending, creating it with mode 0600 if needed.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    internal static SafeFileHandle OpenOrCreate(string path)
    {
        var descriptor = NativeOpen(path, ReadWrite | Create | Append | CloseOnExec, 0x180);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw CreateIOException("open", path);
    }

    /// <summary>
    /// Takes an exclusive lock on a file, or returns null if another process holds it. Use a separate lock file, because .NET readers fail
    /// on a locked file.
    /// </summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    internal static SafeFileHandle? AcquireLockIfFree(string path)
    {
        var handle = OpenOrCreate(path);
        if (NativeFlock(handle, LockExclusiveNonBlocking) == 0) return handle;
        var error = Marshal.GetLastPInvokeError();
        handle.Dispose();
        return error == WouldBlock ? null : throw CreateIOException("lock", path, error);
    }

    /// <summary>Writes all the bytes and flushes them to disk.</summary>
    /// <exception cref="IOException">The write failed. Some bytes may have been written.</exception>
    internal static void WriteAndFlush(SafeFileHandle handle, ReadOnlySpan<byte> bytes, string path)
    {
        while (!bytes.IsEmpty)
        {
            var written = NativeWrite(handle, bytes, (nuint)bytes.Length);
            if (written < 0 && Marshal.GetLastPInvokeError() == Interrupted) continue;
            if (written <= 0) throw CreateIOException("write", path);
            bytes = bytes[(int)written..];
        }

        RandomAccess.FlushToDisk(handle);
    }

    /// <summary>Flushes a directory to disk so that a newly created file's entry is durable.</summary>
    /// <exception cref="IOException">The flush failed, so the entry may be lost in a crash.</exception>
    public static void SyncDirectory(string folder)
    {
        var descriptor = NativeOpen(folder, CloseOnExec, 0);
        if (descriptor < 0) throw CreateIOException("open", folder);
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        if (NativeFsync(handle) != 0) throw CreateIOException("sync", folder);
    }

    private static IOException CreateIOException(string operation, string path, int? error = null)
    {
        var cause = new Win32Exception(error ?? Marshal.GetLastPInvokeError());
        return new IOException($"cannot {operation} {path}: {cause.Message}", cause);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int NativeOpen(string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int NativeFlock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint NativeWrite(SafeFileHandle handle, ReadOnlySpan<byte> bytes, nuint count);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int NativeFsync(SafeFileHandle handle);
}
