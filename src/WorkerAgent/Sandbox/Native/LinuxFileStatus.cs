using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>A file's identity, owner and type, as reported by <c>statx</c>.</summary>
/// <param name="Device">The ID of the device that contains the file.</param>
/// <param name="Inode">The inode number.</param>
internal readonly record struct LinuxFileStatus(ulong Device, ulong Inode, int UserId, int GroupId, bool IsFolder, bool IsRegularFile)
{
    private const int StatBytes = 256;
    private const uint BasicStatsMask = 0x7ff;

    /// <summary>
    /// Opens a path with <c>O_PATH</c> (<c>openat2</c>), for inspecting and mounting only. If <paramref name="noLinks"/> is true, a
    /// symbolic link in any path component is an error.
    /// </summary>
    /// <param name="folder">The base folder for a relative path, or null for the current directory.</param>
    internal static unsafe SafeFileHandle OpenPathHandle(string path, bool noLinks, SafeFileHandle? folder = null)
    {
        const ulong noSymbolicLinks = 0x04;
        const ulong noMagicLinks = 0x02;
        var how = stackalloc ulong[3] { LibC.OpenPath | LibC.CloseOnExec, 0, noLinks ? noSymbolicLinks | noMagicLinks : 0 };
        var start = folder is null ? LibC.AtCurrentFolder : (int)folder.DangerousGetHandle();
        var fd = (int)LibC.OpenAt2(LibC.OpenAt2Number, start, path, how, 3 * sizeof(ulong));
        return fd >= 0 ? new SafeFileHandle(fd, ownsHandle: true) : throw FileDescriptorHelper.CreateErrnoException($"open {path}");
    }

    internal static LinuxFileStatus FromHandle(SafeFileHandle handle) => ReadStatus((int)handle.DangerousGetHandle(), "", LibC.AtEmptyPath, "statx");

    /// <summary>Returns the status of the path itself, without following a symbolic link.</summary>
    internal static LinuxFileStatus FromPath(string path) => ReadStatus(LibC.AtCurrentFolder, path, LibC.AtNoFollow, $"stat {path}");

    private static unsafe LinuxFileStatus ReadStatus(int folder, string path, int flags, string operation)
    {
        const int kindMask = 0xF000;
        const int folderKind = 0x4000;
        const int regularKind = 0x8000;
        var stat = stackalloc byte[StatBytes];
        if (LibC.StatX(folder, path, flags, BasicStatsMask, stat) != 0)
            throw FileDescriptorHelper.CreateErrnoException(operation);
        var bytes = new ReadOnlySpan<byte>(stat, StatBytes);
        var kind = BinaryPrimitives.ReadUInt16LittleEndian(bytes[28..]) & kindMask;
        var device = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[136..]) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(bytes[140..]);
        return new LinuxFileStatus(
            device,
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]),
            (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes[20..]),
            (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes[24..]),
            kind == folderKind,
            kind == regularKind);
    }
}
