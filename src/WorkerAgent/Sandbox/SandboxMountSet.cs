using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>A path on the machine that is bind-mounted into a sandbox.</summary>
/// <param name="Source">The path that bwrap mounts: the original path, or its mount point in the <see cref="MountStagingArea"/>.</param>
internal sealed record SandboxBindMount(string Source, string Target, bool IsWritable)
{
    /// <summary>Whether the path is the read-only layer of an overlay (<see cref="SandboxRequest.Overlay"/>).</summary>
    internal bool IsOverlay { get; init; }
}

/// <summary>
/// The bind mounts of one sandbox, apart from the system folders. Each path is opened once and verified again after the sandbox is created.
/// </summary>
internal sealed class SandboxMountSet
{
    private readonly List<(SandboxBindMount Bind, LinuxFileStatus Facts)> _binds;
    private readonly MountStagingArea? _stage;

    private SandboxMountSet(List<(SandboxBindMount Bind, LinuxFileStatus Facts)> binds, MountStagingArea? stage) => (_binds, _stage) = (binds, stage);

    internal IEnumerable<SandboxBindMount> Binds => _binds.Select(bind => bind.Bind);

    /// <summary>Opens and stages the paths that the request mounts.</summary>
    /// <param name="user">The step's user if the worker is root; otherwise null.</param>
    /// <exception cref="SandboxException">A path is missing, goes through a symbolic link, or cannot be mapped to the step's user.</exception>
    internal static async Task<SandboxMountSet> PrepareMountsAsync(SandboxRequest request, StepUser? user, IdMapNamespaceCache idMaps)
    {
        if (request.HoldsConnection)
            return new SandboxMountSet([], null);
        // Mount read-only paths after writable ones, so that a writable parent directory does not cover them.
        var declared = request.Writable.OrderBy(request.ReadOnlyPaths.Contains)
            .Select(path => new RequestedMount(path, path, IsWritable: !request.ReadOnlyPaths.Contains(path), NoLinks: true, AsOwner: true));
        List<RequestedMount> requested =
        [
            new(request.WorkFolder, request.WorkMountPath, IsWritable: !request.IsWorkFolderReadOnly, NoLinks: false, AsOwner: true),
            .. declared,
            .. request.ReadOnlyMounts.Select(tool =>
                new RequestedMount(tool.Source, tool.Target, IsWritable: false, NoLinks: false, AsOwner: false) { IsPipe = tool.IsPipe }),
        ];
        if (request.Scratch is { } scratch)
            requested.Add(new(scratch.Source, scratch.Target, scratch.IsWritable, NoLinks: false, AsOwner: true));
        var binds = new List<(SandboxBindMount, LinuxFileStatus)>(requested.Count);
        var files = new SandboxMountSet(binds, user is null
            ? null
            : await ProcessSpawnerThread.Shared.RunOnThreadAsync(MountStagingArea.GetOrCreateShared));
        try
        {
            foreach (var path in requested)
                binds.Add(await files.PrepareBindMountAsync(path, user, idMaps));
            if (request.Overlay is { } overlay)
            {
                var (bind, facts) = await files.PrepareBindMountAsync(
                    new(overlay.Source, overlay.Target, IsWritable: false, NoLinks: false, AsOwner: true), user, idMaps);
                binds.Add((bind with { IsOverlay = true }, facts));
            }

            return files;
        }
        catch (Exception error)
        {
            await files.RemoveStagedMountsAsync();
            throw error as SandboxException ?? new SandboxException("files", error.Message);
        }
    }

    /// <summary>
    /// Verifies, before the command starts, that each mount is the file that was opened and checked, and was not replaced by a link in the
    /// meantime.
    /// </summary>
    internal void VerifyMounts(int sandboxPid)
    {
        // An overlay is a file system of its own, so it cannot be compared. Its source is in the worker's private data directory.
        foreach (var (bind, expected) in _binds.Where(mount => !mount.Bind.IsOverlay))
        {
            var actual = LinuxFileStatus.FromPath($"/proc/{sandboxPid}/root{bind.Target}");
            if ((actual.Device, actual.Inode) != (expected.Device, expected.Inode))
                throw new SandboxException("files", $"{bind.Target} was replaced while the sandbox was being created");
        }
    }

    /// <summary>Removes the staged mounts. A sandbox that has been created keeps its own.</summary>
    internal Task RemoveStagedMountsAsync()
    {
        if (_stage is null || _binds.Count == 0)
            return Task.CompletedTask;
        return ProcessSpawnerThread.Shared.RunOnThreadAsync(() =>
        {
            foreach (var (bind, _) in _binds)
                _stage.RemoveMount(bind.Source);
            return true;
        });
    }

    private async Task<(SandboxBindMount Bind, LinuxFileStatus Facts)> PrepareBindMountAsync(
        RequestedMount requested, StepUser? user, IdMapNamespaceCache idMaps)
    {
        var (path, target, isWritable, noLinks, asOwner) = requested;
        using var opened = LinuxFileStatus.OpenPathHandle(path, noLinks);
        var status = LinuxFileStatus.FromHandle(opened);
        if (!status.IsFolder && !status.IsRegularFile && !requested.IsPipe)
            throw new SandboxException("files", $"{path} is neither a directory nor a file");
        if (_stage is null || user is null)
            return (new SandboxBindMount(path, target, isWritable), status);
        var ownerNamespace = asOwner && status.UserId != user.Id ? await idMaps.GetOrCreateNamespaceAsync(status.UserId, status.GroupId) : null;
        var mountPoint = await ProcessSpawnerThread.Shared.RunOnThreadAsync(() => _stage.StageMount(opened, status.IsFolder, ownerNamespace));
        return (new SandboxBindMount(mountPoint, target, isWritable), status);
    }

    /// <summary>A path to mount. With <paramref name="AsOwner"/>, the step has the permissions of the path's owner.</summary>
    private sealed record RequestedMount(string Source, string Target, bool IsWritable, bool NoLinks, bool AsOwner)
    {
        public bool IsPipe { get; init; }
    }
}
