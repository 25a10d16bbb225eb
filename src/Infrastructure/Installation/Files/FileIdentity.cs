using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cavra.Actors.Installation.Files;

/// <summary>Identifies a file or directory independently of its path. Hard links share an identity, but a copy has a different one.</summary>
/// <param name="Device">The device number of the file system.</param>
/// <param name="Inode">The inode number.</param>
/// <param name="BirthTimeNs">The creation time in nanoseconds since the Unix epoch, or 0 if the file system does not record it.</param>
[StructLayout(LayoutKind.Auto)]
public readonly partial record struct FileIdentity(ulong Device, ulong Inode, long BirthTimeNs)
{
    private const int StatBytes = 256;
    private const int AtCurrentDirectory = -100;
    private const uint StatxBasicAndBirthTime = 0xfff;
    private const uint StatxBirthTime = 0x800;

    /// <summary>
    /// Returns the identity of the file at a path, following symbolic links. Returns null if the file is missing or inaccessible,
    /// or if the system is not Linux.
    /// </summary>
    public static unsafe FileIdentity? FromPath(string path)
    {
        if (!OperatingSystem.IsLinux()) return null;
        var stat = stackalloc byte[StatBytes];
        if (StatX(AtCurrentDirectory, path, 0, StatxBasicAndBirthTime, stat) != 0) return null;
        var bytes = new ReadOnlySpan<byte>(stat, StatBytes);
        var device = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[136..]) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(bytes[140..]);
        var hasBirth = (BinaryPrimitives.ReadUInt32LittleEndian(bytes) & StatxBirthTime) != 0;
        var birthTimeNs = (BinaryPrimitives.ReadInt64LittleEndian(bytes[80..]) * 1_000_000_000)
            + BinaryPrimitives.ReadUInt32LittleEndian(bytes[88..]);
        return new FileIdentity(device, BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]), hasBirth ? birthTimeNs : 0);
    }

    /// <summary>Returns whether two paths refer to the same file or directory.</summary>
    public static bool AreSameFile(string firstPath, string secondPath) => FromPath(firstPath) is { } identity && FromPath(secondPath) == identity;

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int StatX(int directoryFd, string path, int flags, uint mask, byte* stat);
}
