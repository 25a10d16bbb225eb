using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cavra.Actors.Credentials.Memory;

/// <summary>
/// Allocates native memory pages that are never swapped (<c>mlock</c>), included in a core dump or copied to a child process.
/// On other systems, where only the CLI runs and holds a secret for the length of one request, it allocates ordinary native memory.
/// </summary>
internal static unsafe partial class LockedPageAllocator
{
    private const string Library = "libc";
    private const int ReadWrite = 0x1 | 0x2;
    private const int PrivateAnonymous = 0x02 | 0x20;
    private const int DontFork = 10;
    private const int DontDump = 16;

    /// <summary>Allocates enough locked, zeroed pages to hold the given number of bytes.</summary>
    /// <exception cref="SecretMemoryException">The kernel cannot map or lock the pages.</exception>
    internal static (nint Start, nuint Length) Allocate(int bytes)
    {
        var pageSize = (nuint)Environment.SystemPageSize;
        var length = ((nuint)Math.Max(bytes, 1) + pageSize - 1) / pageSize * pageSize;
        if (!OperatingSystem.IsLinux()) return ((nint)NativeMemory.AllocZeroed(length), length);
        var start = MapMemory(0, length, ReadWrite, PrivateAnonymous, -1, 0);
        if (start == -1)
            throw CreateLockException("mmap");
        if (LockMemory(start, length) != 0 || AdviseMemory(start, length, DontDump) != 0 || AdviseMemory(start, length, DontFork) != 0)
        {
            var exception = CreateLockException("mlock");
            _ = UnmapMemory(start, length);
            throw exception;
        }

        return (start, length);
    }

    /// <summary>Unmaps the pages. The caller must wipe them first.</summary>
    internal static void Free(nint start, nuint length)
    {
        if (OperatingSystem.IsLinux()) _ = UnmapMemory(start, length);
        else NativeMemory.Free((void*)start);
    }

    private static SecretMemoryException CreateLockException(string syscallName) =>
        new(
            $"cannot lock memory for a secret ({syscallName}: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}). Raise the locked memory limit "
                + "with ulimit -l, or set LimitMEMLOCK= in the systemd unit."
        );

    [SupportedOSPlatform("linux")]
    [LibraryImport(Library, EntryPoint = "mmap", SetLastError = true)]
    private static partial nint MapMemory(nint address, nuint length, int protection, int flags, int fd, nint offset);

    [SupportedOSPlatform("linux")]
    [LibraryImport(Library, EntryPoint = "munmap", SetLastError = true)]
    private static partial int UnmapMemory(nint address, nuint length);

    [SupportedOSPlatform("linux")]
    [LibraryImport(Library, EntryPoint = "mlock", SetLastError = true)]
    private static partial int LockMemory(nint address, nuint length);

    [SupportedOSPlatform("linux")]
    [LibraryImport(Library, EntryPoint = "madvise", SetLastError = true)]
    private static partial int AdviseMemory(nint address, nuint length, int advice);
}

/// <summary>Thrown when memory for a secret cannot be locked. The message explains the fix and never contains the secret.</summary>
public sealed class SecretMemoryException(string message) : Exception(message);
