using Cavra.Actors.Application.Sources;

namespace Cavra.Actors.Silo.Sources;

internal enum ResolvedPathKind
{
    File,
    Directory,

    /// <summary>Nothing exists at the path, or its links form a loop.</summary>
    Missing,

    OutsideRepository,

    /// <summary>The path is in a submodule that has no URL or is disabled.</summary>
    SkippedSubmodule,
}

/// <summary>The result of following the links in a path.</summary>
/// <param name="Path">The path relative to the repository root. It contains no links.</param>
internal sealed record ResolvedPath(ResolvedPathKind Kind, string Path);

/// <summary>
/// The files of a commit as a recursive clone with Git LFS would have them. Directories, submodules and LFS files are fetched when they
/// are first needed. Links are resolved against the commit, so they can never lead to the server's own files.
/// </summary>
internal sealed class CommitWorkTree(GitClone clone, string root, SubmoduleFetcher submodules, LfsDownloader lfs)
{
    /// <summary>The maximum total size of the checked-out files, and separately of the clones of submodules.</summary>
    public const long MaxBytes = 4L << 30;

    private const int MaxLinksPerPath = 40;
    private const int MaxEntries = 100_000;

    // The checkouts of the repository and its submodules, by path.
    private readonly Dictionary<string, CommitCheckout> _checkouts = new(StringComparer.Ordinal) { [""] = new(clone, root) };

    /// <summary>Returns the location of a path on this server.</summary>
    public string GetFullPath(string path) => Path.Combine(root, path);

    /// <summary>Follows the links in a path as the operating system would, and checks out the result if it is a file.</summary>
    public async Task<ResolvedPath> ResolvePathAsync(string path, CancellationToken cancellationToken)
    {
        var pending = new Stack<string>(Enumerable.Reverse(path.Split('/')));
        var (current, linkCount) = ("", 0);
        while (pending.TryPop(out var name))
        {
            if (name is "" or ".") continue;
            if (name == ".." && current.Length == 0) return new(ResolvedPathKind.OutsideRepository, path);
            var next = name == ".." ? RepositoryPath.GetParent(current) : RepositoryPath.Join(current, name);
            var entry = name == ".." || _checkouts.ContainsKey(next)
                ? new GitEntry(GitEntryKind.Directory, "")
                : await UseCheckoutAsync(next, (checkout, relative) => checkout.FindEntryAsync(relative, cancellationToken));
            switch (entry?.Kind)
            {
                case GitEntryKind.Link when ++linkCount <= MaxLinksPerPath:
                    await CheckOutAsync(next, cancellationToken);
                    var target = new FileInfo(GetFullPath(next)).LinkTarget ?? "/";
                    if (Path.IsPathRooted(target)) return new(ResolvedPathKind.OutsideRepository, next);
                    foreach (var segment in Enumerable.Reverse(target.Split('/'))) pending.Push(segment);
                    break;
                case GitEntryKind.File when pending.Count == 0:
                    await CheckOutAsync(next, cancellationToken);
                    return new(ResolvedPathKind.File, next);
                case GitEntryKind.Submodule when !await TryAddSubmoduleAsync(next, entry.ObjectId, cancellationToken):
                    return new(ResolvedPathKind.SkippedSubmodule, next);
                case GitEntryKind.Directory or GitEntryKind.Submodule:
                    current = next;
                    break;
                default:
                    return new(ResolvedPathKind.Missing, next);
            }
        }

        return new(ResolvedPathKind.Directory, current);
    }

    /// <summary>Checks out a resolved directory and returns its entries in name order.</summary>
    public async Task<List<FileSystemInfo>> ListDirectoryAsync(string path, CancellationToken cancellationToken)
    {
        await CheckOutAsync(path, cancellationToken);
        var directory = new DirectoryInfo(GetFullPath(path));
        return directory.Exists ? [.. directory.EnumerateFileSystemInfos().OrderBy(entry => entry.Name, StringComparer.Ordinal)] : [];
    }

    /// <summary>Replaces the LFS pointers among resolved files with their content.</summary>
    /// <returns>The paths that remain pointers because their content is larger than <paramref name="maxFileBytes"/>.</returns>
    public async Task<List<string>> DownloadLfsFilesAsync(IEnumerable<string> paths, long maxFileBytes, CancellationToken cancellationToken)
    {
        var pointers = paths.Distinct(StringComparer.Ordinal).Select(path => (Path: path, Pointer: LfsPointer.ReadFile(GetFullPath(path))))
            .Where(file => file.Pointer is not null).ToDictionary(file => file.Path, file => file.Pointer!, StringComparer.Ordinal);
        var oversized = new List<string>();
        foreach (var group in pointers.Keys.GroupBy(FindCheckoutPath, StringComparer.Ordinal))
        {
            var checkout = _checkouts[group.Key];
            var tracked = (await checkout.FilterLfsPathsAsync(group.Select(path => RepositoryPath.GetRelative(group.Key, path)), cancellationToken))
                .Select(path => RepositoryPath.Join(group.Key, path)).ToLookup(path => pointers[path].Size <= maxFileBytes);
            oversized.AddRange(tracked[false]);
            await lfs.ReplacePointersAsync(checkout, [.. tracked[true].Select(p => new LfsFile(p, GetFullPath(p), pointers[p]))], cancellationToken);
        }

        return oversized;
    }

    private async Task CheckOutAsync(string path, CancellationToken cancellationToken)
    {
        await UseCheckoutAsync(path, async (checkout, relative) =>
        {
            await checkout.CheckOutAsync(relative, MaxBytes - _checkouts.Values.Sum(other => other.CheckedOutBytes), cancellationToken);
            return true;
        });
        if (_checkouts.Values.Sum(checkout => checkout.EntryCount) > MaxEntries)
            throw new SourceException("repository_too_large", $"The commit and its submodules have more than {MaxEntries} files and directories.");
    }

    private async Task<bool> TryAddSubmoduleAsync(string path, string commitId, CancellationToken cancellationToken)
    {
        var parentPath = FindCheckoutPath(path);
        try
        {
            var relativePath = RepositoryPath.GetRelative(parentPath, path);
            var submodule = await submodules.FetchSubmoduleAsync(_checkouts[parentPath], relativePath, commitId, cancellationToken);
            if (submodule is not null) _checkouts[path] = new(submodule, GetFullPath(path));
            return submodule is not null;
        }
        catch (SourceException e)
        {
            throw CreateSubmoduleException(path, e);
        }
    }

    /// <summary>Calls the checkout that contains a path, and names the submodule in any error.</summary>
    private async Task<T> UseCheckoutAsync<T>(string path, Func<CommitCheckout, string, Task<T>> action)
    {
        var checkoutPath = FindCheckoutPath(path);
        try
        {
            return await action(_checkouts[checkoutPath], RepositoryPath.GetRelative(checkoutPath, path));
        }
        catch (SourceException e) when (checkoutPath.Length > 0)
        {
            throw CreateSubmoduleException(checkoutPath, e);
        }
    }

    private string FindCheckoutPath(string path) => _checkouts.ContainsKey(path) ? path : FindCheckoutPath(RepositoryPath.GetParent(path));

    private static SourceException CreateSubmoduleException(string path, SourceException cause) =>
        new("submodule_unavailable", $"Cannot fetch the submodule {RepositoryPath.Format(path)}: {cause.Message}");
}
