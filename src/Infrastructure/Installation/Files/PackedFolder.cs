using System.Formats.Tar;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Packs a directory into a reproducible tar archive. The result depends only on names, contents, symbolic links and executable bits, so
/// the same directory always has the same digest.
/// </summary>
public static class PackedFolder
{
    /// <summary>The maximum number of files and directories in an archive.</summary>
    public const int MostEntries = 10_000;

    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly string[] LeftOut = [".git", ".cavra", "__pycache__", ".DS_Store"];

    /// <summary>Returns a directory's contents as a tar archive.</summary>
    /// <exception cref="IOException">The directory cannot be packed. The message is suitable for users.</exception>
    public static byte[] Pack(string folder, long mostBytes)
    {
        var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (!Directory.Exists(root))
            throw new DirectoryNotFoundException($"{folder} is not a directory.");
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, TarEntryFormat.Pax, leaveOpen: true))
        {
            var count = 0;
            foreach (var entry in Entries(root))
            {
                if (++count > MostEntries)
                    throw new IOException($"{folder} has more than {MostEntries} files. Specify a smaller directory.");
                var name = Path.GetRelativePath(root, entry.FullName).Replace('\\', '/');
                Write(writer, root, entry, name, archive.Length, mostBytes);
                if (archive.Length > mostBytes)
                    throw TooLarge(folder, mostBytes);
            }
        }

        return archive.Length <= mostBytes ? archive.ToArray() : throw TooLarge(folder, mostBytes);
    }

    private static IOException TooLarge(string folder, long mostBytes) =>
        new($"{folder} is larger than {mostBytes / (1024 * 1024)} MiB. Specify a smaller directory.");

    /// <summary>Lists entries recursively in name order, with each directory before its contents. Symbolic links are not followed.</summary>
    private static IEnumerable<FileSystemInfo> Entries(string folder) => new DirectoryInfo(folder).EnumerateFileSystemInfos()
        .Where(entry => !LeftOut.Contains(entry.Name))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(entry => entry is DirectoryInfo { LinkTarget: null } ? Entries(entry.FullName).Prepend(entry) : [entry]);

    private static void Write(TarWriter writer, string root, FileSystemInfo entry, string name, long written, long mostBytes)
    {
        var type = entry.LinkTarget is not null ? TarEntryType.SymbolicLink
            : entry is DirectoryInfo ? TarEntryType.Directory
            : TarEntryType.RegularFile;
        var isProgram = type != TarEntryType.RegularFile || entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
        var packed = new PaxTarEntry(type, name)
        {
            ModificationTime = DateTimeOffset.UnixEpoch,
            Mode = isProgram ? Readable | Executable : Readable,
        };
        if (entry.LinkTarget is { } target)
        {
            var end = Path.GetFullPath(target, Path.GetDirectoryName(entry.FullName)!);
            if (Path.IsPathRooted(target) || !end.StartsWith(root + Path.DirectorySeparatorChar, StringComparison.Ordinal))
                throw new IOException(
                    $"{name} is a symbolic link to {target}, which is outside the directory and would be missing on other machines.");
            packed.LinkName = target;
        }
        else if (entry is FileInfo file)
        {
            if (written + file.Length > mostBytes)
                throw TooLarge(root, mostBytes);
            using var content = file.OpenRead();
            packed.DataStream = content;
            writer.WriteEntry(packed);
            return;
        }

        writer.WriteEntry(packed);
    }
}
