using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Assignments;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>
/// Caches step folders on the worker's disk, by tenant and digest. The index is only in memory, so files that an earlier process left,
/// which a crash may have damaged, are deleted and never used.
/// </summary>
internal sealed class StepFolderCache
{
    internal const long DefaultMaxBytes = 2L * 1024 * 1024 * 1024;

    /// <summary>How long an unused folder stays in the cache.</summary>
    internal static readonly TimeSpan IdleLifetime = TimeSpan.FromDays(1);

    private const int MaxEntries = 256;

    private readonly Dictionary<(TenantId Tenant, string Digest), CachedStepFolder> _entries = [];
    private readonly Lock _lock = new();
    private readonly string _root;
    private readonly long _maxBytes;
    private readonly TimeProvider _time;
    private bool _isExpiryScheduled;

    /// <param name="maxBytes">The size limit. Folders that steps are using are never evicted, so they can exceed it.</param>
    internal StepFolderCache(string dataFolder, long maxBytes, TimeProvider time)
    {
        (_root, _maxBytes, _time) = (Path.Combine(dataFolder, "folder-cache"), maxBytes, time);
        // New entries have random names, so they can be created while the old ones are being deleted.
        if (Directory.Exists(_root) && Directory.GetDirectories(_root) is { Length: > 0 } leftovers)
            _ = Task.Run(() => Array.ForEach(leftovers, CachedStepFolder.TryDeleteDirectory));
    }

    /// <summary>The cache keeps no unused folder while the disk has less free space than this, because the journal needs that space.</summary>
    internal long MinFreeBytes { get; init; } = 1024L * 1024 * 1024;

    /// <summary>Returns a folder with a verified archive. The caller must pass it to <see cref="Release"/> when its step has ended.</summary>
    /// <param name="download">Writes the archive to the given path, and throws if its digest does not match.</param>
    internal async Task<CachedStepFolder> AcquireAsync(
        TenantId tenant, string digest, Func<string, Task> download, CancellationToken cancellationToken)
    {
        WorkFolderManager.CreateFolder(_root);
        var key = (tenant, digest);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var entry = AddUser(key);
            var isReady = false;
            try
            {
                // Make room before a download.
                if (!entry.HasArchive)
                    EvictUnusedEntries();
                isReady = await entry.TryPrepareArchiveAsync(download, cancellationToken);
                if (isReady)
                    return entry;
                lock (_lock)
                {
                    if (_entries.GetValueOrDefault(key) == entry)
                        _entries.Remove(key);
                }
            }
            finally
            {
                if (!isReady)
                    Release(entry);
            }
        }

        throw new IOException($"another program is changing the files in {_root}. Only the worker may write to its data directory");
    }

    internal void Release(CachedStepFolder entry)
    {
        bool isDiscarded;
        lock (_lock)
        {
            (entry.UserCount, entry.LastUsedAt) = (entry.UserCount - 1, _time.GetTimestamp());
            isDiscarded = entry.UserCount == 0 && !_entries.ContainsValue(entry);
        }

        if (isDiscarded)
            entry.Dispose();
        EvictUnusedEntries();
    }

    private CachedStepFolder AddUser((TenantId Tenant, string Digest) key)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(key, out var entry))
                _entries[key] = entry = new CachedStepFolder(Path.Combine(_root, Guid.NewGuid().ToString("N")));
            entry.UserCount++;
            return entry;
        }
    }

    private void EvictUnusedEntries()
    {
        while (TakeEntryToEvict(IsDiskNearlyFull()) is { } entry)
            entry.Dispose();
    }

    /// <summary>Removes the next entry that must go from the index, least recently used first. Returns null if all entries may stay.</summary>
    private CachedStepFolder? TakeEntryToEvict(bool isDiskNearlyFull)
    {
        lock (_lock)
        {
            var (key, oldest) = _entries.Where(e => e.Value.UserCount == 0).OrderBy(e => e.Value.HasArchive).ThenBy(e => e.Value.LastUsedAt)
                .FirstOrDefault();
            if (oldest is null)
                return null;
            var remaining = IdleLifetime - _time.GetElapsedTime(oldest.LastUsedAt);
            var isOverLimit = _entries.Count > MaxEntries || _entries.Values.Sum(entry => entry.DiskBytes) > _maxBytes;
            if (isOverLimit || isDiskNearlyFull || !oldest.HasArchive || remaining <= TimeSpan.Zero)
            {
                _entries.Remove(key);
                return oldest;
            }

            if (!_isExpiryScheduled)
            {
                _isExpiryScheduled = true;
                _ = EvictAfterDelayAsync(remaining);
            }

            return null;
        }
    }

    private async Task EvictAfterDelayAsync(TimeSpan delay)
    {
        // Timers have a resolution of one millisecond, and a shorter delay would complete immediately.
        await Task.Delay(delay + TimeSpan.FromMilliseconds(1), _time);
        lock (_lock)
            _isExpiryScheduled = false;
        EvictUnusedEntries();
    }

    private bool IsDiskNearlyFull()
    {
        try
        {
            return new DriveInfo(_root).AvailableFreeSpace < MinFreeBytes;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
