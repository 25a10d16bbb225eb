using Cavra.Actors.Application.Sources;

namespace Cavra.Actors.Silo.Sources;

internal enum GitEntryKind
{
    File,
    Directory,
    Link,
    Submodule,
}

/// <summary>An entry of a Git tree.</summary>
internal sealed record GitEntry(GitEntryKind Kind, string ObjectId);

/// <summary>Checks out parts of one repository's commit on demand. All paths are relative to that repository's root.</summary>
/// <param name="directory">The absolute path into which to check out the files.</param>
internal sealed class CommitCheckout(GitClone clone, string directory)
{
    private const int MaxFilesPerPath = 50_000;
    private const int MaxPathsPerCommand = 200;
    private readonly Dictionary<string, GitEntry?> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _checkedOutPaths = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, string>> _configFiles = new(StringComparer.Ordinal);

    public GitRemoteAccess Access => clone.Access;

    /// <summary>The number of entries that have been listed so far.</summary>
    public int EntryCount => _entries.Count;

    /// <summary>The total size of the files that have been checked out.</summary>
    public long CheckedOutBytes { get; private set; }

    /// <summary>Returns the entry at a path, or null if there is none. Does not follow links or enter submodules.</summary>
    public async Task<GitEntry?> FindEntryAsync(string path, CancellationToken cancellationToken)
    {
        if (!_entries.ContainsKey(path) && !IsCheckedOut(path))
        {
            await ListEntriesAsync([clone.CommitId, "--", path], cancellationToken);
            _entries.TryAdd(path, null);
        }

        return _entries.GetValueOrDefault(path);
    }

    /// <summary>Checks out a file, link or directory. Submodules become empty directories, and LFS files remain pointers.</summary>
    /// <param name="availableBytes">The disk space that the files may use.</param>
    public async Task CheckOutAsync(string path, long availableBytes, CancellationToken cancellationToken)
    {
        if (IsCheckedOut(path)) return;
        var pathspec = path.Length == 0 ? "." : path;
        var fileCount = await ListEntriesAsync(["-r", "-t", clone.CommitId, "--", pathspec], cancellationToken);
        if (fileCount > MaxFilesPerPath)
            throw new SourceException("repository_too_large", $"The repository has more than {MaxFilesPerPath} files. Specify a smaller folder.");
        Directory.CreateDirectory(directory);
        var treeId = path.Length == 0 ? clone.CommitId + "^{tree}"
            : _entries.GetValueOrDefault(path) is { Kind: GitEntryKind.Directory } tree ? tree.ObjectId : null;
        if (fileCount > 0)
        {
            // A small repository can expand to any size, because Git stores identical files once.
            var size = SumFileSizes(await clone.RunWithContentAsync(["ls-tree", "-rlz", clone.CommitId, "--", pathspec], treeId, cancellationToken));
            if (size > availableBytes)
                throw new SourceException(
                    "repository_too_large", $"The files to check out exceed the {CommitWorkTree.MaxBytes >> 30} GiB limit. Specify a smaller folder.");
            CheckedOutBytes += size;
            await clone.RunWithContentAsync([$"--work-tree={directory}", "checkout", "-q", clone.CommitId, "--", pathspec], null, cancellationToken);
        }

        _checkedOutPaths.Add(path);
    }

    /// <summary>Reads a file in Git's configuration format, such as <c>.gitmodules</c>. A missing file has no settings.</summary>
    public async Task<Dictionary<string, string>> ReadConfigFileAsync(string path, CancellationToken cancellationToken)
    {
        if (_configFiles.TryGetValue(path, out var settings)) return settings;
        settings = new(StringComparer.Ordinal);
        if (await FindEntryAsync(path, cancellationToken) is { Kind: GitEntryKind.File } file)
        {
            string[] arguments = ["config", "--no-includes", "-z", "--list", "--blob", file.ObjectId];
            foreach (var setting in (await clone.RunWithContentAsync(arguments, treeId: null, cancellationToken)).Split('\0'))
            {
                if (setting.Split('\n', 2) is [var key, var value]) settings[key] = value;
            }
        }

        return _configFiles[path] = settings;
    }

    /// <summary>Returns the paths that <c>.gitattributes</c> assigns to Git LFS.</summary>
    public async Task<List<string>> FilterLfsPathsAsync(IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var tracked = new List<string>();
        foreach (var chunk in paths.Chunk(MaxPathsPerCommand))
        {
            string[] arguments = [$"--work-tree={directory}", "check-attr", "--cached", "-z", "filter", "--", .. chunk];
            var fields = (await clone.RunWithContentAsync(arguments, treeId: null, cancellationToken)).Split('\0');
            tracked.AddRange(fields.Chunk(3).Where(record => record is [_, _, "lfs"]).Select(record => record[0]));
        }

        return tracked;
    }

    private static long SumFileSizes(string listing) => listing.Split('\0').Sum(line =>
        line.Split('\t')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, "blob", _, var text]
        && long.TryParse(text, CultureInfo.InvariantCulture, out var size) ? size : 0);

    private bool IsCheckedOut(string path) =>
        _checkedOutPaths.Contains(path) || (path.Length > 0 && IsCheckedOut(RepositoryPath.GetParent(path)));

    /// <summary>Caches the entries that <c>ls-tree</c> prints, and returns the number of those that are not directories.</summary>
    private async Task<int> ListEntriesAsync(string[] arguments, CancellationToken cancellationToken)
    {
        var fileCount = 0;
        foreach (var line in (await clone.RunOfflineAsync(["ls-tree", "-z", .. arguments], cancellationToken)).Split('\0'))
        {
            if (line.Split('\t', 2) is not [var header, var path] || header.Split(' ') is not [var mode, var type, var id]) continue;
            if (path.Contains('\uFFFD', StringComparison.Ordinal))
                throw new SourceException("commit_invalid", $"The file name {RepositoryPath.Format(path)} is not valid UTF-8. Rename the file.");
            var kind = (type, mode) switch
            {
                ("tree", _) => GitEntryKind.Directory,
                ("commit", _) => GitEntryKind.Submodule,
                (_, "120000") => GitEntryKind.Link,
                _ => GitEntryKind.File,
            };
            _entries[path] = new(kind, id);
            if (kind != GitEntryKind.Directory) fileCount++;
        }

        return fileCount;
    }
}
