using Cavra.Actors.Runbooks.Guards;
using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>
/// Anticipates a host's refusal to save a command's files and services, from one plain read. The command can then be submitted as "cannot be
/// undone", instead of failing after its approval. The host still decides.
/// </summary>
/// <param name="earlier">The known operations of the commands that run first.</param>
internal sealed class SaveObstacleFinder(IReadOnlyList<HostOperation> operations, IReadOnlyList<HostOperation> earlier)
{
    private const int JournalBytes = 128 * 1024;
    private const string RootStore = "/var/lib";
    private const string UserStore = "/var/tmp";

    internal bool CanRestoreDirectories { get; init; }

    private IEnumerable<HostOperation> Services => operations
        .Where(operation => operation is { Kind: HostOperationKind.Service, Name: not ("daemon-reload" or "enable" or "disable") });

    internal string CreateCommand()
    {
        var paths = operations.SelectMany(ListPaths).SelectMany(ListParts).Append(RootStore).Append(UserStore).Append(AccessFiles.SystemdDirectory);
        var units = Services.Select(operation => CreateUnitCommand(operation.Target));
        var operands = string.Join(' ', paths.Distinct(StringComparer.Ordinal).Select(ShellQuoting.Quote));
        string[] formats = ["-c 'name %f,%u,%s,%d %n'", "-L -c 'file %f,%u,%s,%d %n'", "-f -c 'free %a,%S %n'"];
        return string.Join('\n', ["id -u", .. formats.Select(format => $"stat {format} {operands} 2>/dev/null || true"), .. units]);
    }

    /// <summary>Returns why the host that printed the output could not undo the operations, or null.</summary>
    internal string? FindObstacle(string output)
    {
        var host = new HostStatusReport(output);
        var isRoot = operations.Any(operation => operation.Account == "root" || (operation.Account is null && host.IsRootLogin));
        if (operations.SelectMany(HostChangeItems.ListSaved).Any(AccessFiles.NeedsGuard) && host.FindFile(AccessFiles.SystemdDirectory) is null)
            return AccessFiles.NoSystemdReason;
        isRoot &= !CanKeyOwnerSave(host);
        var obstacles = Services.Select(operation => CheckService(host, operation))
            .Concat(operations.Select((operation, index) => CheckKind(host, operation, earlier.Concat(operations.Take(index)))))
            .Concat(isRoot ? ListFileOperations(host).SelectMany(ListChangedPaths).Select(path => CheckParents(host, path)) : [])
            .Append(CheckSpace(host, isRoot ? RootStore : UserStore));
        return obstacles.FirstOrDefault(obstacle => obstacle is not null);
    }

    /// <summary>Without D-Bus, only root can ask systemd, so the unit's file is read instead.</summary>
    private static string CreateUnitCommand(string name)
    {
        var unit = ShellQuoting.Quote(name);
        var file = ShellQuoting.Quote(name.EndsWith(".service", StringComparison.Ordinal) ? name : name + ".service");
        return $"echo unit {unit} $(systemctl show -p Type,RemainAfterExit,Transient {unit} 2>/dev/null "
            + $"|| grep -hsE '^(Type|RemainAfterExit)=' /etc/systemd/system/{file} /lib/systemd/system/{file})";
    }

    private static IEnumerable<string> ListParts(string path) => path == "/" ? [path] : [.. ListParts(HostPaths.GetParent(path)), path];

    private static IEnumerable<string> ListPaths(HostOperation operation) => operation switch
    {
        { Kind: HostOperationKind.EnterDirectory } => [operation.Target],
        { KeepsSourceLink: true } => [operation.Source, .. ListChangedPaths(operation)],
        _ => ListChangedPaths(operation),
    };

    private static IEnumerable<string> ListChangedPaths(HostOperation operation) => HostChangeItems.ListSaved(operation)
        .Where(item => item.IsChangedPath)
        .SelectMany(item => new[] { item.Target, $"{item.Target.TrimEnd('/')}/{item.Name}" }.Take(item.Name.Length == 0 ? 1 : 2));

    private static string? CheckService(HostStatusReport host, HostOperation operation)
    {
        var unit = operation.Target;
        if (host.HasUnitProperty(unit, "Type=oneshot") && !host.HasUnitProperty(unit, "RemainAfterExit=yes"))
            return $"{unit} runs a job";
        return operation.Name == "stop" && host.HasUnitProperty(unit, "Transient=yes") ? $"{unit} is a transient unit" : null;
    }

    private string? CheckKind(HostStatusReport host, HostOperation operation, IEnumerable<HostOperation> before)
    {
        if (operation.Kind == HostOperationKind.EnterDirectory)
            return host.FindFile(operation.Target) is null ? $"the directory {operation.Target} does not exist yet" : null;
        if (host.FindFile(operation.Target) is { IsDirectory: false, IsFile: false })
            return $"{operation.Target} is a device, socket or pipe";
        if (!operation.KeepsSourceLink)
            return null;
        if (CanRestoreDirectories && host.FindName(operation.Source) is null or { IsDirectory: true } && IsToNewName(host, operation, before))
            return null;
        if (host.FindName(operation.Source) is { } source)
            return source.IsDirectory ? $"{operation.Source} is a directory that Cavra could not put back" : null;
        var isNewFile = before.Where(other => other.Target == operation.Source)
            .Any(other => other is { Kind: not HostOperationKind.MakeDirectory, KeepsSourceLink: false });
        return isNewFile ? null : $"{operation.Source} cannot be examined yet, and may be a directory";
    }

    private static bool IsToNewName(HostStatusReport host, HostOperation operation, IEnumerable<HostOperation> before)
    {
        if (operation.Kind == HostOperationKind.Move && FindDevice(host, operation.Source) != FindDevice(host, operation.Target))
            return false;
        if (before.Any(other => other.Kind == HostOperationKind.Move && other.Source == operation.Target))
            return true;
        return host.FindFile(HostPaths.GetParent(operation.Target)) is not null && host.FindName(ListChangedPaths(operation).Last()) is null;
    }

    /// <summary>Omits the operations on a moved or copied directory and on its old name, which root restores through descriptors.</summary>
    private IEnumerable<HostOperation> ListFileOperations(HostStatusReport host)
    {
        var directories = operations.Where(operation => operation.KeepsSourceLink && host.FindName(operation.Source) is { IsDirectory: true })
            .SelectMany(operation => new[] { operation.Source, operation.Target }).ToHashSet(StringComparer.Ordinal);
        return operations.Where(operation => !directories.Contains(operation.Target));
    }

    /// <summary>Lists the files whose content the host would copy.</summary>
    private static IEnumerable<string> ListCopiedPaths(HostStatusReport host, HostOperation operation) => operation.Kind switch
    {
        HostOperationKind.Touch or HostOperationKind.ChangeMode or HostOperationKind.ChangeOwner => [],
        HostOperationKind.Write when operation.Has("a") => [],
        HostOperationKind.Move when FindDevice(host, operation.Source) == FindDevice(host, operation.Target) => ListChangedPaths(operation).Skip(1),
        _ => ListChangedPaths(operation),
    };

    private static long? FindDevice(HostStatusReport host, string path) =>
        ListParts(path).Select(part => host.FindFile(part)?.Device).LastOrDefault(device => device is not null);

    private string? CheckParents(HostStatusReport host, string path)
    {
        var shared = ListParts(path).Skip(1).FirstOrDefault(part => IsGivenAway(HostPaths.GetParent(part))
            || host.FindFile(HostPaths.GetParent(part))?.CanOthersReplace(host.FindName(part)?.Owner) == true);
        return shared is null ? null : $"root cannot safely restore files in {HostPaths.GetParent(shared)}, where other users can replace them";
    }

    /// <summary>The owner cannot save what root has created, as it does while it sets up an account.</summary>
    private bool CanKeyOwnerSave(HostStatusReport host)
    {
        if (AccessFiles.FindKeyOwner(operations) is not { } owner)
            return false;
        bool IsKeyPath(string path) => path.StartsWith($"/home/{owner}/.ssh", StringComparison.Ordinal);
        var isNew = earlier.Any(operation => operation is { Kind: HostOperationKind.MakeDirectory, Account: "root" } && IsKeyPath(operation.Target));
        return !isNew && !operations.SelectMany(ListPaths).SelectMany(ListParts).Any(path => IsKeyPath(path) && host.FindFile(path)?.Owner == 0);
    }

    private bool IsGivenAway(string directory) =>
        earlier.Any(operation => operation.Target == directory && operation.User is not (null or "root" or "0"));

    private string? CheckSpace(HostStatusReport host, string store)
    {
        long total = 0;
        foreach (var path in operations.SelectMany(operation => ListCopiedPaths(host, operation)).Distinct(StringComparer.Ordinal))
        {
            var size = host.FindFile(path) is { IsFile: true } file ? file.Size : 0;
            total += size;
            if (total > HostPaths.MaxSavedBytes)
                return $"with {path}, the files to save exceed {HostPaths.MaxSavedBytes >> 20} MiB";
            if (size * 2 > JournalBytes && host.FindFreeBytes(path) < size * 2)
                return $"there is too little space to restore {path}";
        }

        return host.FindFreeBytes(store) < (total * 2) + JournalBytes ? $"{store} has too little space for saved copies" : null;
    }
}
