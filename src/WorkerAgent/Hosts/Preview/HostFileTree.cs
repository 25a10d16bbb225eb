using Cavra.Actors.Hosts.Paths;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>The inspected part of a host's file system, in memory. Hard links share an inode.</summary>
internal sealed class HostFileTree
{
    private const int MaxLinks = 40;
    private readonly Dictionary<string, Inode> _inodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _inspectedDirectories = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changedPaths = new(StringComparer.Ordinal);
    private readonly HashSet<string> _placedDirectories = new(StringComparer.Ordinal);
    private readonly Func<string, HostFile, bool> _isSecret;
    private HashSet<string>? _placedByStep;

    /// <param name="isSecret">Tells whether the content at a path must never be shown.</param>
    internal HostFileTree(Dictionary<string, HostFile> files, Func<string, HostFile, bool> isSecret)
    {
        _isSecret = isSecret;
        foreach (var names in files.GroupBy(entry => entry.Value is { Kind: HostFileKind.File, LinkCount: > 1 } ? entry.Value.Stamp : entry.Key))
        {
            // A preview does not calculate attributes.
            var inode = new Inode(names.First().Value with { Attributes = "" });
            foreach (var (path, file) in names)
            {
                _inodes[path] = inode;
                if (file.Kind == HostFileKind.Directory)
                    _inspectedDirectories.Add(path);
            }
        }

        UpdatePrivacy();
    }

    internal IEnumerable<string> ChangedPaths => _changedPaths;

    internal List<DirectoryChange> DirectoryChanges { get; } = [];

    /// <summary>Returns the state of a resolved path.</summary>
    internal HostFile this[string path] => _inodes.GetValueOrDefault(path)?.File switch
    {
        _ when _placedDirectories.Contains(HostPaths.GetParent(path)) =>
            throw new PreviewException($"{path} is in a directory that is not there yet"),
        { Kind: HostFileKind.Blocked } blocked => throw new PreviewException($"for the login user, {blocked.Digest}") { IsInaccessible = true },
        { } file => file,
        _ when _inspectedDirectories.Contains(HostPaths.GetParent(path)) =>
            throw new PreviewException($"{path} is reached through a link that does not exist yet") { IsInaccessible = true },
        _ => HostFile.Absent,
    };

    internal Dictionary<string, HostFile> TakeSnapshot() => _inodes.Where(entry => entry.Value.File.Kind != HostFileKind.Blocked)
        .ToDictionary(entry => entry.Key, entry => entry.Value.File, StringComparer.Ordinal);

    /// <summary>Treats the changes so far as made, so that the next ones look as they will when their preview is repeated.</summary>
    internal void BeginStep(HostUser reader)
    {
        foreach (var inode in _changedPaths.Select(path => _inodes[path]).Where(inode => inode.File.Kind == HostFileKind.File))
            inode.File = reader.CanRead(inode.File) ? inode.File : inode.File with { Content = null, Digest = null };
        UpdatePrivacy();
        _changedPaths.Clear();
        DirectoryChanges.Clear();
        _placedByStep = new(StringComparer.Ordinal);
    }

    /// <summary>Returns the path without symbolic links.</summary>
    internal string Resolve(string path, bool followsLastLink)
    {
        var rest = new Stack<string>(Enumerable.Reverse(path.Split('/', StringSplitOptions.RemoveEmptyEntries)));
        var resolved = "/";
        var links = 0;
        while (rest.TryPop(out var part))
        {
            resolved = part switch { "." => resolved, ".." => HostPaths.GetParent(resolved), _ => Path.Join(resolved, part) };
            if ((rest.Count == 0 && !followsLastLink) || this[resolved] is not { Kind: HostFileKind.Link, Digest: { } target })
                continue;
            // The target is inspected only if another step uses it, so following the link could give a repeated preview another result.
            if (_placedByStep?.Contains(resolved) == true)
                throw new PreviewException($"the step makes the link {resolved} and then uses it") { IsInaccessible = true, IsOwnLink = true };
            if (++links > MaxLinks)
                throw PreviewException.ForFailure(path, "has a loop of symbolic links");
            resolved = target.StartsWith('/') ? "/" : HostPaths.GetParent(resolved);
            foreach (var name in Enumerable.Reverse(target.Split('/', StringSplitOptions.RemoveEmptyEntries)))
                rest.Push(name);
        }

        return resolved;
    }

    internal HostFile GetParent(string path) => this[HostPaths.GetParent(path)] is { Kind: HostFileKind.Directory } parent
        ? parent
        : throw PreviewException.ForFailure(HostPaths.GetParent(path), "is not a directory");

    internal bool IsSameFile(string path, string other) => this[other].Exists && _inodes.GetValueOrDefault(path) == _inodes[other];

    /// <summary>Changes the file under all of its names.</summary>
    internal void Update(string path, HostFile file)
    {
        _inodes[path].File = file;
        _changedPaths.Add(path);
    }

    /// <summary>Puts a new file at the path, or removes it.</summary>
    internal void Replace(string path, HostFile file) => Link(path, new Inode(file with { LinkCount = 0 }));

    internal void Link(string path, string existingPath) => Link(path, _inodes[existingPath]);

    /// <summary>Puts a directory with unknown content at its destination.</summary>
    internal void PlaceDirectory(DirectoryChange change, HostFile directory)
    {
        _inodes[change.Destination] = new(directory);
        _changedPaths.Remove(change.Destination);
        _placedDirectories.Add(change.Destination);
        DirectoryChanges.Add(change);
        if (!change.IsRename)
            return;
        foreach (var path in _inodes.Keys.Where(path => (path + "/").StartsWith(change.Source + "/", StringComparison.Ordinal)).ToList())
        {
            _inodes[path] = new(HostFile.Absent);
            _inspectedDirectories.Remove(path);
            _placedDirectories.Remove(path);
        }
    }

    /// <summary>Anticipates a host's refusal to save, so that nobody approves a step that cannot start.</summary>
    internal void ThrowIfOthersCanSwapChanges()
    {
        var directories = DirectoryChanges.SelectMany(change => new[] { change.Source, change.Destination });
        foreach (var path in _changedPaths.Except(directories, StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            for (var child = path; child != "/"; child = HostPaths.GetParent(child))
            {
                var parent = this[HostPaths.GetParent(child)];
                var isProtected = (parent.Mode & FileModes.WritableByOthers) is null or UnixFileMode.None
                    || ((parent.Mode & UnixFileMode.StickyBit) != 0 && this[child].User.Id == 0);
                if (parent.User.Id != 0 || !isProtected)
                    throw new PreviewException($"root cannot safely restore {path}, because users other than root can replace files in "
                        + $"{HostPaths.GetParent(child)}. Run the step as a user who owns the files")
                    {
                        IsUndoRefusal = true,
                        IsInSharedDirectory = true,
                    };
            }
        }
    }

    internal bool IsPublic(KeyValuePair<string, HostFile> entry) => entry.Value.Kind != HostFileKind.File
        || (entry.Value.Privacy == ContentPrivacy.Public && CanEveryoneRead(entry.Key) && !_isSecret(entry.Key, entry.Value));

    /// <summary>Sets what a new inspection would find, except that private content stays private until an approved step has published it.</summary>
    private void UpdatePrivacy()
    {
        foreach (var names in _inodes.Where(entry => entry.Value.File.Kind == HostFileKind.File).GroupBy(entry => entry.Value, entry => entry.Key))
        {
            var file = names.Key.File;
            var privacy = names.All(CanEveryoneRead) ? ContentPrivacy.Public : ContentPrivacy.Restricted;
            var isSecret = file.Privacy == ContentPrivacy.Private || names.Any(path => _isSecret(path, file));
            names.Key.File = file with { Privacy = isSecret ? ContentPrivacy.Private : privacy };
        }
    }

    private bool CanEveryoneRead(string path)
    {
        var needed = UnixFileMode.OtherRead;
        for (; path != "/"; path = HostPaths.GetParent(path))
        {
            if ((_inodes.GetValueOrDefault(path)?.File.Mode & needed) == UnixFileMode.None)
                return false;
            needed = UnixFileMode.OtherExecute;
        }

        return true;
    }

    private void Link(string path, Inode inode)
    {
        if (this[path].Kind is HostFileKind.Directory or HostFileKind.Special)
            throw PreviewException.ForFailure(path, "is not a regular file");
        GetParent(path);
        if (_inodes.TryGetValue(path, out var previous))
            previous.File = previous.File with { LinkCount = previous.File.LinkCount - 1 };
        _inodes[path] = inode;
        _placedByStep?.Add(path);
        Update(path, inode.File with { LinkCount = inode.File.LinkCount + 1 });
    }

    private sealed class Inode(HostFile file)
    {
        internal HostFile File { get; set; } = file;
    }
}
