using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Native calls for identities, mounts and namespaces. System calls are made by number where glibc has no wrapper or its wrapper affects
/// all threads.
/// </summary>
internal static partial class LibC
{
    internal const int AtCurrentFolder = -100;
    internal const int AtEmptyPath = 0x1000;
    internal const int AtNoFollow = 0x100;
    internal const int OpenPath = 0x200000;
    internal const int CloneNewMounts = 0x00020000;
    internal const int CloneNewNetwork = 0x40000000;
    internal const int CloneFiles = 0x200;
    internal const ulong MountNoSuid = 2;
    internal const ulong MountNoDevices = 4;
    internal const ulong MountRecursive = 0x4000;
    internal const ulong MountSlave = 0x80000;
    internal const int DetachMount = 2;

    internal const nint OpenTreeNumber = 428;
    internal const nint OpenAt2Number = 437;
    internal const nint MountSetAttributesNumber = 442;

    [LibraryImport(Library, EntryPoint = "geteuid")]
    internal static partial int GetEffectiveUserId();

    [LibraryImport(Library, EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int ChangeOwner(string path, int user, int group);

    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static unsafe partial int StatX(int folder, string path, int flags, uint mask, byte* result);

    [LibraryImport(Library, EntryPoint = "ioctl", SetLastError = true)]
    internal static unsafe partial int Ioctl(int fd, nuint request, void* argument);

    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint OpenTree(nint number, int folder, string path, uint flags);

    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static unsafe partial nint OpenAt2(nint number, int folder, string path, ulong* how, nint size);

    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static unsafe partial nint MountSetAttributes(nint number, int fd, string path, uint flags, ulong* attributes, nint size);
}
