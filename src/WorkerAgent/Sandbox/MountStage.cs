using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// A mount namespace in which a root worker stages the paths that its sandboxes may see. Threads enter it only temporarily
/// (<see cref="ThreadIdentityScope"/>). The step's user cannot traverse the worker's private folders, so each path is opened once without
/// following links and mounted here directly. A path owned by another user gets an ID-mapped mount, so files that the step writes belong to
/// that owner on disk. All calls run on the spawner thread.
/// </summary>
internal sealed class MountStage
{
    private const string Root = "/run/cavra-sandbox";
    private static MountStage? _shared;
    private long _last;

    private MountStage(MountPlace place) => Where = place;

    /// <summary>The staging mount namespace. A program started in it sees the staged paths.</summary>
    internal MountPlace Where { get; }

    /// <summary>Returns this process's staging area, creating it on first use.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel does not allow this process to create one.</exception>
    internal static MountStage Shared() => _shared ??= Make();

    /// <summary>Mounts a folder or file in the staging area until <see cref="Remove"/> is called, and returns the mount point.</summary>
    /// <param name="owner">A user namespace that maps the path's owner to the step's user, or null if no mapping is needed.</param>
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
        // Make the mount a slave, so that mounts created under it do not propagate to other namespaces.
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

    /// <summary>Removes a staged mount. Sandboxes that were already created keep their own mounts of it.</summary>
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
        // Outside the staging namespace, this folder appears empty.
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
        // `struct mount_attr`: flags to set, flags to clear, propagation and user namespace.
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
