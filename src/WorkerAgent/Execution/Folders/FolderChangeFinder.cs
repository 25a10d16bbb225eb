using System.Formats.Tar;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

internal enum FolderChangeKind
{
    File,
    Directory,
    Removal,
}

/// <param name="Name">The path within the folder.</param>
internal sealed record FolderChange(string Name, FolderChangeKind Kind);

/// <summary>
/// Compares a command's copy of its folder with the archive, after all of its processes have exited. It follows no symbolic link, because
/// one could lead to a file that only the worker may read.
/// </summary>
internal sealed class FolderChangeFinder(string folder, CancellationToken cancellationToken)
{
    private const int MaxEntries = 100_000;
    private const int MaxDepth = 100;

    // Some file systems keep only whole seconds.
    private static readonly TimeSpan TimeResolution = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, SentEntry> _sent = new(StringComparer.Ordinal);
    private readonly List<FolderChange> _changes = [];
    private int _count;

    /// <exception cref="IOException">The folder cannot be read, or has too many files.</exception>
    /// <exception cref="InvalidDataException">The archive is damaged.</exception>
    internal List<FolderChange> Find(string archivePath)
    {
        using (var reader = new TarReader(File.OpenRead(archivePath)))
        {
            while (reader.GetNextEntry() is { } entry)
            {
                Count();
                _sent[entry.Name.TrimEnd('/')] = Describe(entry);
            }
        }

        Visit(new(folder), depth: 0);
        _changes.AddRange(_sent.Where(sent => sent.Value is { IsDirectory: false, IsPlaceholder: false })
            .Select(sent => new FolderChange(sent.Key, FolderChangeKind.Removal)));
        return _changes;
    }

    private static SentEntry Describe(TarEntry entry)
    {
        var sent = new SentEntry(entry.Length, entry.ModificationTime, entry.EntryType == TarEntryType.Directory, IsPlaceholder: false);
        var size = (entry as PaxTarEntry)?.ExtendedAttributes.GetValueOrDefault(FolderEntryAttributes.PlaceholderSize);
        return long.TryParse(size, CultureInfo.InvariantCulture, out var bytes) ? sent with { Size = bytes, IsPlaceholder = true } : sent;
    }

    private void Count()
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (++_count > MaxEntries)
            throw new IOException($"there are more than {MaxEntries} files");
    }

    private void Visit(DirectoryInfo directory, int depth)
    {
        if (depth > MaxDepth)
            throw new IOException($"the directories are nested more than {MaxDepth} levels deep");
        foreach (var entry in directory.EnumerateFileSystemInfos().OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            var name = Path.GetRelativePath(folder, entry.FullName);
            if (!_sent.Remove(name, out var sent))
                Count();
            var status = LinuxFileStatus.FromPath(entry.FullName);
            if (status.IsRegularFile && (sent is null || HasChanged(new(entry.FullName), sent)))
                _changes.Add(new(name, FolderChangeKind.File));
            if (status.IsFolder && sent is null)
                _changes.Add(new(name, FolderChangeKind.Directory));
            if (status.IsFolder)
                Visit(new(entry.FullName), depth + 1);
        }
    }

    /// <summary>A download can have the size and the time of the file that it replaces.</summary>
    private bool HasChanged(FileInfo file, SentEntry sent)
    {
        if (file.Length != sent.Size || (file.LastWriteTimeUtc - sent.ChangedAt.UtcDateTime).Duration() >= TimeResolution)
            return true;
        return sent is { IsPlaceholder: true, Size: <= FileCopy.MaxBytes } && HasContent(file);
    }

    private bool HasContent(FileInfo file)
    {
        using var content = file.OpenRead();
        var buffer = new byte[Math.Min(file.Length, 1 << 16)];
        while (content.Read(buffer) is > 0 and var length)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (buffer.AsSpan(0, length).ContainsAnyExcept((byte)0))
                return true;
        }

        return false;
    }

    private sealed record SentEntry(long Size, DateTimeOffset ChangedAt, bool IsDirectory, bool IsPlaceholder);
}
