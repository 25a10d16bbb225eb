using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Finds the file that an upload writes, and anticipates what its hosts would refuse after the approval.</summary>
/// <param name="isQueued">Whether earlier commands may still create the directory or change its permissions.</param>
internal sealed class UploadDestinationFinder(ApiCommandContext call, RemoteFile remote, bool isQueued)
{
    private readonly RemotePathInspector _inspector = new(call, remote);

    /// <summary>Returns the path, and the reason why writing it cannot be undone, if there is one.</summary>
    internal async Task<(string Path, string? NoRollback)> FindAsync(string name)
    {
        var path = await _inspector.GetAbsolutePathAsync();
        var isDirectory = remote.Path == "~" || remote.Path.Split('/')[^1] is "" or "." or "..";
        var hosts = isDirectory ? [] : await _inspector.InspectAsync(path);
        if (isDirectory || hosts.Exists(host => host.Target is { IsDirectory: true }))
        {
            path = $"{path.TrimEnd('/')}/{name}";
            hosts = await _inspector.InspectAsync(path);
        }

        if (!isQueued)
            hosts.ForEach(CheckWritable);
        // Hosts save the file that a link leads to.
        if (hosts.Find(host => host.Resolved.StartsWith('/') && host.Resolved != path) is { } linked)
            hosts.AddRange(await _inspector.InspectAsync(linked.Resolved));
        var problem = FindProtection(path) ?? hosts.Select(FindUndoProblem).FirstOrDefault(text => text is not null);
        problem ??= await FindGuardProblemAsync(path, hosts);
        if (problem is null && (hosts.Count == 0 || hosts.Exists(host => host.IsHidden)))
            call.Printer.PrintStatus($"{path} cannot be examined before the approval. If the host cannot save it for undo, the upload needs --no-rollback");
        return (path, problem);
    }

    private static string? FindProtection(string path) => AccessFiles.IsProtectedDespiteGuard(path) ? $"the file {HostPaths.ProtectedReason}" : null;

    private async Task<string?> FindGuardProblemAsync(string path, List<RemotePathStatus> hosts)
    {
        if (!AccessFiles.NeedsGuard(new("copy", path)))
            return hosts.Exists(host => HostPaths.IsProtected(new("copy", host.Path))) ? $"the linked file {HostPaths.ProtectedReason}" : null;
        var systems = await _inspector.InspectAsync(AccessFiles.SystemdDirectory);
        return systems.Exists(host => host.Target is null) ? AccessFiles.NoSystemdReason : null;
    }

    private void CheckWritable(RemotePathStatus host)
    {
        if (host.Target is { IsFile: false })
            throw CliFailureException.WithCode("not_a_file", $"{remote.Hosts}:{host.Path} is not a regular file.");
        if (!host.IsHidden && !host.HasDirectory)
            throw CliFailureException.WithCode(ApiError.NoSuchFile, $"the directory {HostPaths.GetParent(host.Path)} does not exist on {remote.Hosts}.");
        if (remote.Become is null && (host.IsHidden || !host.Entries[^1].Allows('w')))
            throw CliFailureException.WithCode("permission_denied", $"the SSH user cannot write {remote.Hosts}:{host.Path}. Add --become USER.");
    }

    private string? FindUndoProblem(RemotePathStatus host)
    {
        if (FindProtection(host.Path) is { } protection)
            return protection;
        if (host.Target is { Size: > HostPaths.MaxSavedBytes })
            return $"the file that it replaces is larger than {HostPaths.MaxSavedBytes >> 20} MiB";
        if (remote.Become is null && host.Target?.Allows('r') == false)
            return "the SSH user cannot read the file that it replaces";
        var isRoot = remote.Become is null ? host.IsRootLogin : remote.Become == "root";
        isRoot &= AccessFiles.FindKeyOwner([new(HostOperationKind.Copy, host.Path) { Account = remote.Become }]) is null;
        var shared = host.Entries.Where((entry, index) => entry.IsDirectory
            && entry.CanOthersReplace(host.Entries.ElementAtOrDefault(index + 1)?.Owner));
        return isRoot && shared.FirstOrDefault() is { } directory
            ? $"root cannot safely restore files in {directory.Path}, where other users can replace them"
            : null;
    }
}
