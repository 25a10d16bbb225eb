using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Silo.Sources;

/// <summary>The files around a commit's inventory. No link is followed out of the repository.</summary>
internal sealed class CommitInventoryFileSystem(CommitWorkTree tree, CancellationToken cancellationToken) : IInventoryFileSystem
{
    // Resolving a path asks Git about each of its parts, which is too slow for a directory with a file for each host.
    private readonly Dictionary<string, ResolvedPath> _resolved = new(StringComparer.Ordinal);

    /// <summary>The paths of the files that were read.</summary>
    public HashSet<string> ReadPaths { get; } = new(StringComparer.Ordinal);

    public async Task<InventoryEntryKind> GetKindAsync(string path) => (await ResolveAsync(path)).Kind switch
    {
        ResolvedPathKind.File => InventoryEntryKind.File,
        ResolvedPathKind.Directory => InventoryEntryKind.Directory,
        ResolvedPathKind.Missing => InventoryEntryKind.Missing,
        _ => InventoryEntryKind.Unreadable,
    };

    public async Task<IReadOnlyList<string>?> ListAsync(string path)
    {
        var directory = (await ResolveAsync(path)).Path;
        var entries = await tree.ListDirectoryAsync(directory, cancellationToken);
        foreach (var file in entries.Where(entry => entry is FileInfo { LinkTarget: null }))
            _resolved[RepositoryPath.Join(path, file.Name)] = new(ResolvedPathKind.File, RepositoryPath.Join(directory, file.Name));
        return [.. entries.Select(entry => entry.Name)];
    }

    public async Task<byte[]?> ReadAsync(string path)
    {
        ReadPaths.Add(path);
        var realPath = (await ResolveAsync(path)).Path;
        return await tree.DownloadLfsFilesAsync([realPath], HostFile.MaxBytes, cancellationToken) is []
            && new FileInfo(tree.GetFullPath(realPath)).Length <= HostFile.MaxBytes
            ? await File.ReadAllBytesAsync(tree.GetFullPath(realPath), cancellationToken)
            : null;
    }

    private async Task<ResolvedPath> ResolveAsync(string path) =>
        _resolved.TryGetValue(path, out var known) ? known : _resolved[path] = await tree.ResolvePathAsync(path, cancellationToken);
}
