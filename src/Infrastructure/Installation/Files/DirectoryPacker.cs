using System.Formats.Tar;
using System.Security.Cryptography;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Packs a directory into a reproducible tar archive. The result depends only on names, contents, symbolic links and executable bits, so
/// the same directory always has the same digest.
/// </summary>
public static class DirectoryPacker
{
    /// <summary>The maximum number of files and directories in an archive.</summary>
    public const int MaxEntries = 50_000;

    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly string[] ExcludedNames = [".git", ".cavra", "__pycache__", ".DS_Store"];

    /// <summary>Returns whether every archive leaves out the files and directories with this name.</summary>
    public static bool IsNeverPacked(string name) => ExcludedNames.Contains(name);

    /// <summary>Returns a path's name in an archive. Only on Windows is a backslash a separator.</summary>
    public static string GetEntryName(string root, string path) => Path.GetRelativePath(root, path).Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>Fails if .NET has replaced bytes of the entry's name, and so cannot open it.</summary>
    /// <exception cref="IOException">The name is not UTF-8.</exception>
    public static void RequireReadableName(FileSystemInfo entry)
    {
        if (entry.Name.Contains('\uFFFD', StringComparison.Ordinal) && !Path.Exists(entry.FullName))
            throw new IOException($"the name of {entry.FullName} is not valid UTF-8. Rename it.");
    }

    /// <summary>Writes a directory's contents to a seekable stream as a tar archive.</summary>
    /// <param name="additions">A directory whose contents are added under <c>.cavra</c>, or null.</param>
    /// <param name="omitted">The relative paths of files and directories to leave out, or null.</param>
    /// <exception cref="IOException">The directory cannot be packed. The message is suitable for users.</exception>
    public static void WriteTarArchive(string folder, Stream archive, long maxBytes, string? additions = null, IReadOnlySet<string>? omitted = null)
    {
        if (!Directory.Exists(folder))
            throw new DirectoryNotFoundException($"{folder} is not a directory.");
        // Use the GNU format, because .NET puts the process ID into the name of each PAX header.
        using (var writer = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true))
        {
            var count = 0;
            foreach (var (directory, prefix) in additions is null ? [(folder, "")] : new[] { (folder, ""), (additions, ".cavra/") })
            {
                var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
                foreach (var entry in EnumerateEntries(root, path => omitted?.Contains(GetEntryName(root, path)) == true))
                {
                    RequireReadableName(entry);
                    if (++count > MaxEntries)
                        throw new IOException($"{folder} has more than {MaxEntries} files. Specify a smaller directory.");
                    if (archive.Length + (entry is FileInfo { LinkTarget: null } file ? file.Length : 0) > maxBytes)
                        throw CreateTooLargeException(folder, maxBytes);
                    WriteTarEntry(writer, root, entry, prefix + GetEntryName(root, entry.FullName));
                }
            }
        }

        if (archive.Length > maxBytes)
            throw CreateTooLargeException(folder, maxBytes);
    }

    /// <summary>Returns a SHA-256 digest of what an archive of the directory would contain, without the given top-level files.</summary>
    internal static string ComputeContentDigest(string folder, string[] ignoredFiles)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var entry in EnumerateEntries(folder, _ => false))
        {
            var name = Path.GetRelativePath(folder, entry.FullName);
            if (ignoredFiles.Contains(name)) continue;
            var isExecutable = entry.LinkTarget is null && entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
            using var content = entry is FileInfo { LinkTarget: null, Length: > 0 } file ? file.OpenRead() : Stream.Null;
            hash.AppendData(Encoding.UTF8.GetBytes($"{name}\0{entry.LinkTarget}\0{isExecutable}\0"));
            hash.AppendData(SHA256.HashData(content));
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private static IOException CreateTooLargeException(string folder, long maxBytes) =>
        new($"{folder} is larger than {maxBytes / (1024 * 1024)} MiB. Specify a smaller directory.");

    /// <summary>Lists entries recursively in name order, with each directory before its contents. Symbolic links are not followed.</summary>
    private static IEnumerable<FileSystemInfo> EnumerateEntries(string folder, Func<string, bool> isOmitted) => new DirectoryInfo(folder)
        .EnumerateFileSystemInfos()
        .Where(entry => !IsNeverPacked(entry.Name) && !isOmitted(entry.FullName))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(entry => entry is DirectoryInfo { LinkTarget: null } ? EnumerateEntries(entry.FullName, isOmitted).Prepend(entry) : [entry]);

    private static void WriteTarEntry(TarWriter writer, string root, FileSystemInfo entry, string name)
    {
        var type = entry.LinkTarget is not null ? TarEntryType.SymbolicLink
            : entry is DirectoryInfo ? TarEntryType.Directory
            : TarEntryType.RegularFile;
        var script = OperatingSystem.IsWindows() && entry is FileInfo { LinkTarget: null } source ? WindowsScriptReader.ReadScript(source) : null;
        var isExecutable = type != TarEntryType.RegularFile || script is not null
            || (!OperatingSystem.IsWindows() && entry.UnixFileMode.HasFlag(UnixFileMode.UserExecute));
        var tarEntry = new GnuTarEntry(type, name)
        {
            ModificationTime = DateTimeOffset.UnixEpoch,
            Mode = isExecutable ? Readable | Executable : Readable,
        };
        if (entry.LinkTarget is { } target)
        {
            var resolvedTarget = Path.GetFullPath(target, Path.GetDirectoryName(entry.FullName)!);
            var separator = Path.DirectorySeparatorChar;
            if (Path.IsPathRooted(target) || !(resolvedTarget + separator).StartsWith(root + separator, StringComparison.Ordinal))
                throw new IOException(
                    $"{name} is a symbolic link to {target}, which is outside the directory and would be missing on other machines.");
            tarEntry.LinkName = target.Replace(separator, '/');
        }
        else if (entry is FileInfo { Length: > 0 } file)
        {
            // Empty files are not opened, because a named pipe looks like one and would block.
            using Stream content = script is null ? file.OpenRead() : new MemoryStream(script);
            tarEntry.DataStream = content;
            writer.WriteEntry(tarEntry);
            return;
        }

        writer.WriteEntry(tarEntry);
    }
}
