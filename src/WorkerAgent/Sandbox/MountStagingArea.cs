using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// A mount namespace in which a root worker stages the paths that its sandboxes may see. Threads enter it only temporarily
/// (<see cref="ThreadIdentityScope"/>). The step's user cannot traverse the worker's private folders, so each path is opened once without
/// following links and mounted here directly. A path owned by another user gets an ID-mapped mount, so files that the step writes belong to
/// that owner on disk. All calls run on the spawner thread.
/// </summary>
internal sealed class MountStagingArea
{
    private const string StagingRoot = "/run/cavra-sandbox";
    private const int MaxUnusedMountPoints = 1024;
    private static MountStagingArea? _shared;
    private readonly HashSet<string> _temporaryMounts = new(StringComparer.Ordinal);
    private readonly Queue<string> _unusedMountPoints = [];
    private long _lastMountId;

    private MountStagingArea(MountNamespaceHandles mountNamespace) => MountNamespace = mountNamespace;

    /// <summary>The staging mount namespace. A program started in it sees the staged paths.</summary>
    internal MountNamespaceHandles MountNamespace { get; }

    /// <summary>Returns this process's staging area, creating it on first use.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The kernel does not allow this process to create one.</exception>
    internal static MountStagingArea GetOrCreateShared() => _shared ??= CreateStagingArea();

    /// <summary>Mounts a folder or file in the staging area until <see cref="RemoveMount"/> is called, and returns the mount point.</summary>
    /// <param name="ownerNamespace">A user namespace that maps the path's owner to the step's user, or null if no mapping is needed.</param>
    internal string StageMount(SafeFileHandle opened, bool isFolder, SafeFileHandle? ownerNamespace, bool isPermanent = false)
    {
        const uint clone = 1;
        const uint closeOnExec = LibC.CloseOnExec;
        const nint fromEmptyPath = 4;
        var tree = (int)LibC.OpenTree(LibC.OpenTreeNumber, (int)opened.DangerousGetHandle(), "", clone | closeOnExec | LibC.AtEmptyPath);
        if (tree < 0)
            throw FileDescriptorHelper.CreateErrnoException("open_tree");
        using var handle = new SafeFileHandle(tree, ownsHandle: true);
        if (ownerNamespace is not null)
            ApplyIdMapping(handle, ownerNamespace);
        var mountPoint = $"{StagingRoot}/{(++_lastMountId).ToString(CultureInfo.InvariantCulture)}";
        using var scope = new ThreadIdentityScope().WithMountNamespace(MountNamespace);
        var path = scope.AllocateCString(mountPoint);
        var createCallIndex = AddCreateMountPointCall(scope, path, isFolder);
        scope.AddCall("move_mount", SystemCallNumbers.MoveMount, [tree, scope.AllocateCString(""), LibC.AtCurrentFolder, path, fromEmptyPath]);
        // Make the mount a slave, so that mounts created under it do not propagate to other namespaces.
        scope.AddCall("mount slave", SystemCallNumbers.Mount, [scope.AllocateCString(""), path, 0, (nint)LibC.MountSlave, 0]);
        try
        {
            var results = scope.ExecuteCalls();
            if (!isFolder)
                new SafeFileHandle(results[createCallIndex], ownsHandle: true).Dispose();
            if (!isPermanent)
                _temporaryMounts.Add(mountPoint);
            return mountPoint;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            RemoveMount(mountPoint);
            throw;
        }
    }

    /// <summary>Removes a staged mount. Sandboxes that were already created keep their own mounts of it.</summary>
    internal void RemoveMount(string mountPoint)
    {
        using (var scope = new ThreadIdentityScope().WithMountNamespace(MountNamespace))
        {
            scope.AddCall("umount", SystemCallNumbers.Umount2, [scope.AllocateCString(mountPoint), LibC.DetachMount], mayFail: true);
            scope.ExecuteCalls();
        }

        // Deleting a mount point unmounts it in every namespace, which fails a sandbox that is just then binding the whole machine.
        // Every such sandbox has a temporary mount until it is created.
        _temporaryMounts.Remove(mountPoint);
        _unusedMountPoints.Enqueue(mountPoint);
        while (_unusedMountPoints.Count > (_temporaryMounts.Count == 0 ? 0 : MaxUnusedMountPoints))
            DeleteMountPoint(_unusedMountPoints.Dequeue());
    }

    private void DeleteMountPoint(string mountPoint)
    {
        const nint removeDirectory = 0x200;
        using var scope = new ThreadIdentityScope().WithMountNamespace(MountNamespace);
        var path = scope.AllocateCString(mountPoint);
        scope.AddCall("rmdir", SystemCallNumbers.Unlinkat, [LibC.AtCurrentFolder, path, removeDirectory], mayFail: true);
        scope.AddCall("unlink", SystemCallNumbers.Unlinkat, [LibC.AtCurrentFolder, path, 0], mayFail: true);
        scope.ExecuteCalls();
    }

    private static MountStagingArea CreateStagingArea()
    {
        // Outside the staging namespace, this folder appears empty.
        Directory.CreateDirectory(StagingRoot);
        File.SetUnixFileMode(
            StagingRoot,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute
        );
        using var scope = new ThreadIdentityScope().RestoreMountNamespaceTo(MountNamespaceHandles.ForCurrentProcess());
        var rootPath = scope.AllocateCString("/");
        scope.AddCall("unshare", SystemCallNumbers.Unshare, [LibC.CloneNewMounts | LibC.CloneFiles]);
        scope.AddCall(
            "mount slave", SystemCallNumbers.Mount, [scope.AllocateCString(""), rootPath, 0, (nint)(LibC.MountRecursive | LibC.MountSlave), 0]);
        scope.AddCall(
            "mount stage",
            SystemCallNumbers.Mount,
            [
                scope.AllocateCString("cavra-stage"),
                scope.AllocateCString(StagingRoot),
                scope.AllocateCString("tmpfs"),
                (nint)(LibC.MountNoSuid | LibC.MountNoDevices),
                scope.AllocateCString("mode=0711,size=4m"),
            ]
        );
        var namespaceCallIndex = scope.AddCall(
            "open", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, scope.AllocateCString("/proc/thread-self/ns/mnt"), LibC.CloseOnExec, 0]);
        var rootCallIndex = scope.AddCall("open", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, rootPath, LibC.CloseOnExec | LibC.OpenPath, 0]);
        var results = scope.ExecuteCalls();
        return new MountStagingArea(
            new MountNamespaceHandles(
                new SafeFileHandle(results[namespaceCallIndex], ownsHandle: true), new SafeFileHandle(results[rootCallIndex], ownsHandle: true))
        );
    }

    private static int AddCreateMountPointCall(ThreadIdentityScope scope, nint path, bool isFolder)
    {
        const nint createNew = 0x40 | 0x80;
        const nint ownerOnly = 0x1C0;
        return isFolder
            ? scope.AddCall("mkdir", SystemCallNumbers.Mkdirat, [LibC.AtCurrentFolder, path, ownerOnly])
            : scope.AddCall("create", SystemCallNumbers.Openat, [LibC.AtCurrentFolder, path, createNew | LibC.CloseOnExec, ownerOnly]);
    }

    private static unsafe void ApplyIdMapping(SafeFileHandle tree, SafeFileHandle ownerNamespace)
    {
        const ulong idMap = 0x00100000;
        // `struct mount_attr`: flags to set, flags to clear, propagation and user namespace.
        var attributes = stackalloc ulong[4] { idMap, 0, 0, (ulong)ownerNamespace.DangerousGetHandle() };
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
            throw FileDescriptorHelper.CreateErrnoException("the file system does not support ID-mapped mounts (mount_setattr)");
    }
}
