using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Where a worker of root lays out what its sandboxes may see: a mount namespace that no thread lives in, only goes to
/// (<see cref="ThreadIdentityScope"/>). The step's user cannot walk through the worker's private folders, and needs not: each folder stands here by
/// itself, opened once without following links, and where it is someone else's it is shown as the step user's own (idmapped mount), so that what the
/// step writes is its owner's on disk. All calls run on the spawner's thread.
/// </summary>
internal sealed class MountStage
{
    private const string Root = "/run/cavra-sandbox";
    private static MountStage? _shared;
    private long _last;

    private MountStage(MountPlace place) => Where = place;

    /// <summary>The stage's namespace: a program started there finds what was placed.</summary>
    internal MountPlace Where { get; }

    /// <summary>The stage of this process, made at the first call.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel does not let this process have one.</exception>
    internal static MountStage Shared() => _shared ??= Make();

    /// <summary>Places a folder or file until <see cref="Remove"/>.</summary>
    /// <param name="owner">A user namespace in which the path's owner is the step's user outside; null when it is so already.</param>
    internal string Place(SafeFileHandle opened, bool isFolder, SafeFileHandle? owner)
    {
        const uint clone = 1;
        const uint closeOnExec = LibC.CloseOnExec;
        const nint fromEmptyPath = 4;
        var tree = (int)LibC.OpenTree(LibC.OpenTreeNumber, (int)opened.DangerousGetHandle(), "", clone | closeOnExec | LibC.AtEmptyPath);
        if (tree < 0)
            throw OwnedFd.Failed("open_tree");
        using var handle = new SafeFileHandle(tree, ownsHandle: true);
        if (owner is not null)
            MapOwner(handle, owner);
        var place = $"{Root}/{(++_last).ToString(CultureInfo.InvariantCulture)}";
        using var trip = new ThreadIdentityScope().In(Where);
        var path = trip.Text(place);
        var made = AddPoint(trip, path, isFolder);
        trip.Add("move_mount", SystemCallNumbers.MoveMount, [tree, trip.Text(""), LibC.AtCurrentFolder, path, fromEmptyPath]);
        // What is mounted in it here is nobody else's to see.
        trip.Add("mount slave", SystemCallNumbers.Mount, [trip.Text(""), path, 0, (nint)LibC.MountSlave, 0]);
        try
        {
            var results = trip.Run();
            if (!isFolder)
                new SafeFileHandle(results[made], ownsHandle: true).Dispose();
            return place;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            Remove(place);
            throw;
        }
    }

    /// <summary>Takes a place away. Sandboxes that were made meanwhile keep theirs.</summary>
    internal void Remove(string place)
    {
        const nint aFolder = 0x200;
        using var trip = new ThreadIdentityScope().In(Where);
        var path = trip.Text(place);
        trip.Add("umount", SystemCallNumbers.Umount2, [path, LibC.DetachMount], mayFail: true);
        trip.Add("rmdir", SystemCallNumbers.Unlinkat, [LibC.AtCurrentFolder, path, aFolder], mayFail: true);
        trip.Add("unlink", SystemCallNumbers.Unlinkat, [LibC.AtCurrentFolder, path, 0], mayFail: true);
        trip.Run();
    }

    private static MountStage Make()
    {
        // Seen by others on the host as an empty folder.
        Directory.CreateDirectory(Root);
        File.SetUnixFileMode(
            Root,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute
        );
        using var trip = new ThreadIdentityScope().Return(MountPlace.Home());
        var top = trip.Text("/");
        trip.Add("unshare", SystemCallNumbers.Unshare, [LibC.CloneNewMounts | LibC.CloneFiles]);
        trip.Add("mount slave", SystemCallNumbers.Mount, [trip.Text(""), top, 0, (nint)(LibC.MountRecursive | LibC.MountSlave), 0]);
        trip.Add(
            "mount stage",
            SystemCallNumbers.Mount,
            [
                trip.Text("cavra-stage"),
                trip.Text(Root),
                trip.Text("tmpfs"),
                (nint)(LibC.MountNoSuid | LibC.MountNoDevices),
                trip.Text("mode=0711,size=4m"),
            ]
        );
        var place = trip.Add("open", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, trip.Text("/proc/thread-self/ns/mnt"), LibC.CloseOnExec, 0]);
        var root = trip.Add("open", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, top, LibC.CloseOnExec | LibC.OpenPath, 0]);
        var results = trip.Run();
        return new MountStage(
            new MountPlace(new SafeFileHandle(results[place], ownsHandle: true), new SafeFileHandle(results[root], ownsHandle: true))
        );
    }

    private static int AddPoint(ThreadIdentityScope trip, nint path, bool isFolder)
    {
        const nint createNew = 0x40 | 0x80;
        const nint ownerOnly = 0x1C0;
        return isFolder
            ? trip.Add("mkdir", SystemCallNumbers.Mkdirat, [LibC.AtCurrentFolder, path, ownerOnly])
            : trip.Add("create", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, path, createNew | LibC.CloseOnExec, ownerOnly]);
    }

    private static unsafe void MapOwner(SafeFileHandle tree, SafeFileHandle owner)
    {
        const ulong idMap = 0x00100000;
        // struct mount_attr: set, clear, propagation, user namespace.
        var attributes = stackalloc ulong[4] { idMap, 0, 0, (ulong)owner.DangerousGetHandle() };
        if (
            LibC.MountSetAttributes(
                LibC.MountSetAttributesNumber,
                (int)tree.DangerousGetHandle(),
                "",
                LibC.AtEmptyPath,
                attributes,
                4 * sizeof(ulong)
            ) != 0
        )
            throw OwnedFd.Failed("the file system does not support ID-mapped mounts (mount_setattr)");
    }
}
