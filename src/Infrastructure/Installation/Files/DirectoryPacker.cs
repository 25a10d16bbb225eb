using System.Formats.Tar;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Packs a directory into a reproducible tar archive. The result depends only on names, contents, symbolic links and executable bits, so
/// the same directory always has the same digest.
/// </summary>
public static class DirectoryPacker
{
    /// <summary>The maximum number of files and directories in an archive.</summary>
    public const int MaxEntries = 10_000;

    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly string[] ExcludedNames = [".git", ".cavra", "__pycache__", ".DS_Store"];

    /// <summary>Returns a directory's contents as a tar archive.</summary>
    /// <exception cref="IOException">The directory cannot be packed. The message is suitable for users.</exception>
    public static byte[] CreateTarArchive(string folder, long maxBytes)
    {
        var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (!Directory.Exists(root))
            throw new DirectoryNotFoundException($"{folder} is not a directory.");
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, TarEntryFormat.Pax, leaveOpen: true))
        {
            var count = 0;
            foreach (var entry in EnumerateEntries(root))
            {
                if (++count > MaxEntries)
                    throw new IOException($"{folder} has more than {MaxEntries} files. Specify a smaller directory.");
                var name = Path.GetRelativePath(root, entry.FullName).Replace('\\', '/');
                WriteTarEntry(writer, root, entry, name, archive.Length, maxBytes);
                if (archive.Length > maxBytes)
                    throw CreateTooLargeException(folder, maxBytes);
            }
        }

        return archive.Length <= maxBytes ? archive.ToArray() : throw CreateTooLargeException(folder, maxBytes);
    }

    private static IOException CreateTooLargeException(string folder, long maxBytes) =>
        new($"{folder} is larger than {maxBytes / (1024 * 1024)} MiB. Specify a smaller directory.");

    /// <summary>Lists entries recursively in name order, with each directory before its contents. Symbolic links are not followed.</summary>
    private static IEnumerable<FileSystemInfo> EnumerateEntries(string folder) => new DirectoryInfo(folder).EnumerateFileSystemInfos()
        .Where(entry => !ExcludedNames.Contains(entry.Name))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(entry => entry is DirectoryInfo { LinkTarget: null } ? EnumerateEntries(entry.FullName).Prepend(entry) : [entry]);

    private static void WriteTarEntry(TarWriter writer, string root, FileSystemInfo entry, string name, long bytesWritten, long maxBytes)
    {
        var type = entry.LinkTarget is not null ? TarEntryType.SymbolicLink
            : entry is DirectoryInfo ? TarEntryType.Directory
            : TarEntryType.RegularFile;
        var isExecutable = type != TarEntryType.RegularFile || entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
        var tarEntry = new PaxTarEntry(type, name)
        {
            ModificationTime = DateTimeOffset.UnixEpoch,
            Mode = isExecutable ? Readable | Executable : Readable,
        };
        if (entry.LinkTarget is { } target)
        {
            var resolvedTarget = Path.GetFullPath(target, Path.GetDirectoryName(entry.FullName)!);
            if (Path.IsPathRooted(target) || !resolvedTarget.StartsWith(root + Path.DirectorySeparatorChar, StringComparison.Ordinal))
                throw new IOException(
                    $"{name} is a symbolic link to {target}, which is outside the directory and would be missing on other machines.");
            tarEntry.LinkName = target;
        }
        else if (entry is FileInfo file)
        {
            if (bytesWritten + file.Length > maxBytes)
                throw CreateTooLargeException(root, maxBytes);
            using var content = file.OpenRead();
            tarEntry.DataStream = content;
            writer.WriteEntry(tarEntry);
            return;
        }

        writer.WriteEntry(tarEntry);
    }
}
