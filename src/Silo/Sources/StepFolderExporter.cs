using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Copies a step's folder out of a commit so that it is self-contained. The copy includes submodules, LFS content, and the targets of
/// links that lead elsewhere in the repository.
/// </summary>
/// <param name="folder">The resolved directory to copy.</param>
/// <param name="destination">The absolute path of the copy.</param>
internal sealed class StepFolderExporter(CommitWorkTree tree, string folder, string destination)
{
    private readonly List<(string Name, string RealPath)> _files = [];
    private readonly HashSet<string> _openDirectories = new(StringComparer.Ordinal);
    private int _entryCount;

    /// <summary>Creates the copy.</summary>
    /// <exception cref="IOException">The folder is incomplete or too large. The message is suitable for users.</exception>
    public async Task ExportAsync(CancellationToken cancellationToken)
    {
        await AddDirectoryAsync("", folder, cancellationToken);
        var oversized = await tree.DownloadLfsFilesAsync(_files.Select(f => f.RealPath), InputFile.MaxFolderBytes, cancellationToken);
        if (oversized.Count > 0 || _files.Sum(f => new FileInfo(tree.GetFullPath(f.RealPath)).Length) > InputFile.MaxFolderBytes)
            throw new IOException($"{folder} is larger than {InputFile.MaxFolderBytes >> 20} MiB. Specify a smaller directory.");
        foreach (var (name, realPath) in _files) File.Copy(tree.GetFullPath(realPath), Path.Combine(destination, name));
    }

    private async Task AddDirectoryAsync(string name, string realPath, CancellationToken cancellationToken)
    {
        if (!_openDirectories.Add(realPath))
            throw new IOException($"{RepositoryPath.Format(name)} is part of a loop: a symbolic link points to one of its own parent directories.");
        Directory.CreateDirectory(Path.Combine(destination, name));
        foreach (var entry in await tree.ListDirectoryAsync(realPath, cancellationToken))
        {
            if (++_entryCount > DirectoryPacker.MaxEntries)
                throw new IOException($"{folder} has more than {DirectoryPacker.MaxEntries} files. Specify a smaller directory.");
            var location = RepositoryPath.Join(realPath, entry.Name);
            await AddEntryAsync(RepositoryPath.Join(name, entry.Name), location, entry.LinkTarget, cancellationToken);
        }

        _openDirectories.Remove(realPath);
    }

    private async Task AddEntryAsync(string name, string location, string? linkTarget, CancellationToken cancellationToken)
    {
        var (kind, realPath) = await tree.ResolvePathAsync(location, cancellationToken);
        var linkDescription = $"{RepositoryPath.Format(name)} is a symbolic link to {RepositoryPath.Format(linkTarget ?? "")}";
        if (kind == ResolvedPathKind.OutsideRepository) throw new IOException($"{linkDescription}, which is outside the repository.");
        if (kind == ResolvedPathKind.SkippedSubmodule) throw CreateSkippedSubmoduleException(realPath);
        var copyPath = Path.Combine(destination, name);
        if (linkTarget is not null && RepositoryPath.IsWithin(location, folder) && IsConfinedToFolder(name, linkTarget))
            File.CreateSymbolicLink(copyPath, linkTarget);
        else if (kind == ResolvedPathKind.Missing) throw new IOException($"{linkDescription}, which does not exist.");
        else if (linkTarget is not null && RepositoryPath.IsWithin(realPath, folder))
        {
            var copyTarget = Path.Combine(destination, RepositoryPath.GetRelative(folder, realPath));
            File.CreateSymbolicLink(copyPath, Path.GetRelativePath(Path.GetDirectoryName(copyPath)!, copyTarget));
        }
        else if (kind == ResolvedPathKind.Directory) await AddDirectoryAsync(name, realPath, cancellationToken);
        else _files.Add((name, realPath));
    }

    /// <summary>Creates the error for a folder that needs a submodule that git would not check out.</summary>
    public static IOException CreateSkippedSubmoduleException(string path) =>
        new($"the submodule {RepositoryPath.Format(path)} has no URL in .gitmodules or is disabled with update = none.");

    /// <summary>Returns whether a link means the same in the copy: it goes up no further than the folder, and then only down.</summary>
    private static bool IsConfinedToFolder(string name, string linkTarget)
    {
        var segments = linkTarget.Split('/').Where(segment => segment is not ("" or ".")).ToList();
        var upCount = segments.TakeWhile(segment => segment == "..").Count();
        return upCount <= name.Count(c => c == '/') && !segments.Skip(upCount).Contains("..", StringComparer.Ordinal);
    }
}
