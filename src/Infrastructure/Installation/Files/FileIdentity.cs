using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Files;

/// <summary>Which file or folder a path leads to. It is the same under each of its names; a copy has another.</summary>
/// <param name="Device">Number of its file system.</param>
/// <param name="Node">Its number there.</param>
/// <param name="Born">When it was made, in nanoseconds since 1970; 0 where the file system does not say.</param>
[StructLayout(LayoutKind.Auto)]
public readonly partial record struct FileIdentity(ulong Device, ulong Node, long Born)
{
    private const int StatBytes = 256;
    private const int CurrentFolder = -100;
    private const uint BasicAndBirth = 0xfff;
    private const uint Birth = 0x800;

    /// <summary>Reads it, links followed; null when there is nothing that this user can see.</summary>
    public static unsafe FileIdentity? Of(string path)
    {
        var stat = stackalloc byte[StatBytes];
        if (StatX(CurrentFolder, path, 0, BasicAndBirth, stat) != 0) return null;
        var bytes = new ReadOnlySpan<byte>(stat, StatBytes);
        var device = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[136..]) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(bytes[140..]);
        var hasBirth = (BinaryPrimitives.ReadUInt32LittleEndian(bytes) & Birth) != 0;
        var born = (BinaryPrimitives.ReadInt64LittleEndian(bytes[80..]) * 1_000_000_000) + BinaryPrimitives.ReadUInt32LittleEndian(bytes[88..]);
        return new FileIdentity(device, BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]), hasBirth ? born : 0);
    }

    /// <summary>Whether both paths lead to the same file or folder.</summary>
    public static bool AreSame(string one, string other) => Of(one) is { } identity && Of(other) == identity;

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int StatX(int folder, string path, int flags, uint mask, byte* stat);
}
