using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>
/// Anticipates the refusals of <c>save.sh</c> where the host cannot be asked: without privileges, and for files that earlier steps will make.
/// </summary>
/// <param name="user">The user who saves the files.</param>
internal sealed class SaveLimitChecker(HostReport report, HostAccounts accounts, HostUser user)
{
    private const int MinCheckedBytes = 64 * 1024;

    internal bool IsGuarded { get; init; }

    internal void CheckServices(IEnumerable<HostOperation> operations)
    {
        var used = operations.Select(operation => (operation.Target, operation.Name)).ToHashSet();
        used.RemoveWhere(use => IsGuarded && AccessFiles.IsSshService(new(HostChangeItem.Service, use.Target, use.Name)));
        if (report.GetLines("refusal").FirstOrDefault(line => used.Contains((line[0], line[1]))) is { } refusal)
            throw Refuse(refusal[2]);
    }

    internal void CheckDirectories(IEnumerable<DirectoryChange> changes)
    {
        foreach (var (source, destination, isRename) in changes)
        {
            if (accounts.UsesBusyBox)
                throw Refuse("a directory can be restored only with GNU tools");
            if (isRename && report.GetLines("mounts").Any(line => line[0] == source))
                throw Refuse($"another file system is mounted in {source}");
            if (isRename && FindDevice(source) != FindDevice(destination))
                throw Refuse($"the directory {source} would move to another file system");
        }
    }

    internal void CheckFiles(List<(string Path, HostFile Before, HostFile After)> files)
    {
        long total = 0;
        foreach (var (path, before, after) in files)
        {
            CheckAccess(path, before, after);
            var survivors = files.Where(file => file.After.Stamp == before.Stamp);
            if (before.Kind != HostFileKind.File || survivors.Any(file => FindDevice(file.Path) == FindDevice(path)))
                continue;
            total += before.Size;
            if (total > HostPaths.MaxSavedBytes)
                throw Refuse($"with {path}, the files to save exceed the limit of {HostPaths.MaxSavedBytes / (1024 * 1024)} MiB");
            CheckSpace(HostPaths.GetParent(path), path, before.Size);
            CheckSpace(user.IsRoot ? "/var/lib/" : "/var/tmp/", path, before.Size);
        }
    }

    private static PreviewException Refuse(string problem) =>
        new($"Cavra could not restore this change: {problem}. Write a preview and a rollback command, or mark the step as irreversible")
        {
            IsUndoRefusal = true,
            Cause = problem,
        };

    private void CheckAccess(string path, HostFile before, HostFile after)
    {
        if (HostPaths.IsProtected(new("write", path)) && !(IsGuarded && AccessFiles.Covers(new("write", path))))
            throw Refuse($"{path} {HostPaths.ProtectedReason}");
        if (before.Kind == HostFileKind.Special)
            throw Refuse($"{path} is a device, socket or pipe");
        if (before.Kind != HostFileKind.File)
            return;
        var usesOnlyMode = !user.IsRoot && before.Mode is not null && !before.Extras.HasFlag(FileExtras.Acl);
        var writeBit = user.CanUseGroup(before.Group) ? UnixFileMode.GroupWrite : UnixFileMode.OtherWrite;
        var canWrite = before.User.Id == user.User.Id || (before.Mode & writeBit) != 0;
        if (usesOnlyMode && !(canWrite && user.CanRead(before)))
            throw new PreviewException($"{user.User.Name} cannot read and write {path}. Set 'become' to a user who can");
        var isWrittenInPlace = before.Inode == after.Inode && before.Stamp != after.Stamp;
        if (accounts.UsesBusyBox && user.IsRoot && isWrittenInPlace && before.Mode?.HasFlag(UnixFileMode.UserExecute) == true)
            throw Refuse($"BusyBox cannot restore the capabilities that the program {path} may have");
    }

    private void CheckSpace(string directory, string path, long size)
    {
        if (size <= MinCheckedBytes || FindLine("space", directory) is not [_, var blocks, var blockSize])
            return;
        if ((double)HostReport.ParseNumber(blocks) * HostReport.ParseNumber(blockSize) < size * 2)
            throw Refuse($"too little space in {directory} to save and restore {path} ({size} bytes)");
    }

    private string? FindDevice(string path) => FindLine("device", path)?[1];

    /// <summary>Returns the line for the nearest directory that exists.</summary>
    private string[]? FindLine(string tag, string path)
    {
        var found = report.GetLines(tag).FirstOrDefault(line => line[0] == path);
        return found is not null || path == "/" ? found : FindLine(tag, HostPaths.GetParent(path));
    }
}
