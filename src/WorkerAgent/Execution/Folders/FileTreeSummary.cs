using System.IO.Enumeration;
using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>Summarizes a directory tree, to detect files that were changed, added or removed since an earlier summary.</summary>
/// <param name="DiskBytes">The approximate disk space that the tree uses.</param>
/// <param name="Checksum">A checksum of each entry's path, size, mode and modification time. It is valid only in this process.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct FileTreeSummary(long DiskBytes, long Checksum)
{
    private const int BlockBytes = 4096;
    private static readonly EnumerationOptions AllEntries =
        new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None, IgnoreInaccessible = false };

    /// <summary>Reads the metadata of everything in a directory. Symbolic links are not followed.</summary>
    internal static FileTreeSummary FromDirectory(string path)
    {
        var entries = new FileSystemEnumerable<FileSystemInfo>(path, static (ref entry) => entry.ToFileSystemInfo(), AllEntries)
        {
            ShouldRecursePredicate = static (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };
        var (bytes, checksum) = (0L, 0L);
        foreach (var entry in entries)
        {
            var isLink = entry.Attributes.HasFlag(FileAttributes.ReparsePoint);
            var length = entry is FileInfo file && !isLink ? file.Length : 0;
            bytes += ((length / BlockBytes) + 1) * BlockBytes;
            checksum += isLink
                ? HashCode.Combine(entry.FullName, entry.LinkTarget)
                : HashCode.Combine(entry.FullName, length, entry.UnixFileMode, entry.LastWriteTimeUtc);
        }

        return new(bytes, checksum);
    }
}
