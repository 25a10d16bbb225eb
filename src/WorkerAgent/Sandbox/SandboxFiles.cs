using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>A path on the machine that is bind-mounted into a sandbox.</summary>
/// <param name="Source">The path that bwrap mounts: the original path, or its mount point in the <see cref="MountStage"/>.</param>
internal sealed record FileBind(string Source, string Target, bool IsWritable);

/// <summary>
/// The bind mounts of one sandbox, apart from the system folders. Each path is opened once and verified again after the sandbox is created.
/// </summary>
internal sealed class SandboxFiles
{
    private readonly List<(FileBind Bind, FileFacts Facts)> _binds;
    private readonly MountStage? _stage;

    private SandboxFiles(List<(FileBind Bind, FileFacts Facts)> binds, MountStage? stage) => (_binds, _stage) = (binds, stage);

    internal IEnumerable<FileBind> Binds => _binds.Select(bind => bind.Bind);

    /// <summary>Opens and stages the paths that the request mounts.</summary>
    /// <param name="user">The step's user if the worker is root; otherwise null.</param>
    /// <exception cref="SandboxException">A path is missing, goes through a symbolic link, or cannot be mapped to the step's user.</exception>
    internal static async Task<SandboxFiles> Lay(SandboxRequest request, StepUser? user, OwnerMaps owners)
    {
        // Mount read-only paths after writable ones, so that a writable parent directory does not cover them.
        var declared = request.Writable.OrderBy(request.ReadOnlyPaths.Contains)
            .Select(path => new WantedPath(path, path, IsWritable: !request.ReadOnlyPaths.Contains(path), NoLinks: true, AsOwner: true));
        List<WantedPath> wanted =
        [
            new(request.WorkFolder, request.WorkTarget, IsWritable: true, NoLinks: false, AsOwner: true),
            .. declared,
            .. request.Tools.Select(tool => new WantedPath(tool.Source, tool.Target, IsWritable: false, NoLinks: false, AsOwner: false)),
        ];
        var binds = new List<(FileBind, FileFacts)>(wanted.Count);
        var files = new SandboxFiles(binds, user is null ? null : await Spawner.Shared.Run(MountStage.Shared));
        try
        {
            foreach (var path in wanted)
                binds.Add(await files.Bind(path, user, owners));
            return files;
        }
        catch (Exception error)
        {
            await files.Remove();
            throw error as SandboxException ?? new SandboxException("files", error.Message);
        }
    }

    /// <summary>
    /// Verifies, before the command starts, that each mount is the file that was opened and checked, and was not replaced by a link in the
    /// meantime.
    /// </summary>
    internal void Verify(int child)
    {
        foreach (var (bind, facts) in _binds)
        {
            var seen = FileFacts.Of($"/proc/{child}/root{bind.Target}");
            if ((seen.Device, seen.Node) != (facts.Device, facts.Node))
                throw new SandboxException("files", $"{bind.Target} was replaced while the sandbox was being created");
        }
    }

    /// <summary>Removes the staged mounts. A sandbox that has been created keeps its own.</summary>
    internal Task Remove()
    {
        if (_stage is null || _binds.Count == 0)
            return Task.CompletedTask;
        return Spawner.Shared.Run(() =>
        {
            foreach (var (bind, _) in _binds)
                _stage.Remove(bind.Source);
            return true;
        });
    }

    private async Task<(FileBind Bind, FileFacts Facts)> Bind(WantedPath wanted, StepUser? user, OwnerMaps owners)
    {
        var (path, target, isWritable, noLinks, asOwner) = wanted;
        using var opened = FileFacts.Open(path, noLinks);
        var facts = FileFacts.Of(opened);
        if (!facts.IsFolder && !facts.IsPlainFile)
            throw new SandboxException("files", $"{path} is neither a directory nor a file");
        if (_stage is null || user is null)
            return (new FileBind(path, target, isWritable), facts);
        var owner = asOwner && facts.User != user.Id ? await owners.Of(facts.User, facts.Group) : null;
        var place = await Spawner.Shared.Run(() => _stage.Place(opened, facts.IsFolder, owner));
        return (new FileBind(place, target, isWritable), facts);
    }

    /// <summary>A path to mount. With <paramref name="AsOwner"/>, the step has the permissions of the path's owner.</summary>
    private sealed record WantedPath(string Source, string Target, bool IsWritable, bool NoLinks, bool AsOwner);
}
