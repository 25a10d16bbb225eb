using Cavra.Actors.WorkerAgent.Assignments;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>An entry of the <see cref="StepFolderCache"/>: a folder's archive and, once a playbook has needed it, an unpacked copy.</summary>
/// <param name="root">A directory that only this entry uses.</param>
internal sealed class CachedStepFolder(string root) : IDisposable
{
    private readonly SemaphoreSlim _writeLock = new(1, 1);
    private readonly string _archiveDirectory = Path.Combine(root, "archive");
    private volatile VerifiedDirectory? _archive;
    private volatile VerifiedDirectory? _unpacked;
    private bool _cannotUnpack;

    internal string Root => root;

    internal string ArchivePath => Path.Combine(_archiveDirectory, "folder.tar");

    internal bool HasArchive => _archive is not null;

    internal long DiskBytes => (_archive?.Summary.DiskBytes ?? 0) + (_unpacked?.Summary.DiskBytes ?? 0);

    /// <summary>The number of steps that are using the entry. Guarded by the cache's lock.</summary>
    internal int UserCount { get; set; }

    /// <summary>The timestamp at which a step last released the entry. Guarded by the cache's lock.</summary>
    internal long LastUsedAt { get; set; }

    /// <summary>Downloads the archive unless the entry has it. Concurrent callers share one download.</summary>
    /// <param name="download">Writes the archive to the given path, and throws if its digest does not match.</param>
    /// <returns>False if the entry's files were changed or removed after they were stored. The entry must then not be used.</returns>
    internal async Task<bool> TryPrepareArchiveAsync(Func<string, Task> download, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            if (_archive is null)
            {
                WorkFolderManager.CreateFolder(root);
                WorkFolderManager.CreateFolder(_archiveDirectory);
                await download(ArchivePath);
                _archive = new(_archiveDirectory);
                return true;
            }
        }
        finally
        {
            _writeLock.Release();
        }

        return _archive.IsUnchanged() && _unpacked?.IsUnchanged() != false;
    }

    /// <summary>Returns the directory with the unpacked folder, or null if the archive cannot be unpacked. Only the first call unpacks it.</summary>
    /// <param name="unpack">Creates the given directory and unpacks the archive into it. Returns false if that fails.</param>
    internal async Task<string?> GetUnpackedPathAsync(Func<string, Task<bool>> unpack, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        var path = Path.Combine(root, $"unpacked-{Guid.NewGuid():N}");
        try
        {
            if (_unpacked is null && !_cannotUnpack && await unpack(path))
                _unpacked = new(path);
            _cannotUnpack = _unpacked is null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _cannotUnpack = true;
        }
        finally
        {
            if (_unpacked?.Path != path)
                TryDeleteDirectory(path);
            _writeLock.Release();
        }

        return _unpacked?.Path;
    }

    /// <summary>Deletes the entry's files.</summary>
    public void Dispose()
    {
        TryDeleteDirectory(root);
        _writeLock.Dispose();
    }

    internal static void TryDeleteDirectory(string path)
    {
        try
        {
            if (Directory.Exists(path))
                WorkFolderManager.DeleteRecursively(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The next start of the worker tries again.
        }
    }

    private sealed class VerifiedDirectory(string path)
    {
        internal string Path { get; } = path;

        internal FileTreeSummary Summary { get; } = FileTreeSummary.FromDirectory(path);

        internal bool IsUnchanged()
        {
            try
            {
                return FileTreeSummary.FromDirectory(Path) == Summary;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }
}
