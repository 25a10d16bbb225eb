using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Allocates session IDs from the database. Under low load it takes one at a time, so that IDs stay consecutive across servers. The block
/// size doubles whenever a block is used up within a second.
/// </summary>
/// <remarks>
/// Deliberately not disposable: a grain's services are disposed when it deactivates, and this object is shared. The storage owns the
/// semaphore.
/// </remarks>
internal sealed class SessionIdAllocator(DatabaseExecutor database, SemaphoreSlim semaphore, TimeProvider time) : ISessionIdGenerator
{
    // The number of IDs that the database sequence hands out per call (migration 0120).
    private const int MaxBlockSize = 64;
    private static readonly TimeSpan IdleThreshold = TimeSpan.FromSeconds(1);
    private int _blockSize;
    private long _blockReservedAt;
    private long _lastIssuedId;
    private long _blockEnd;

    public async ValueTask<SessionId> GetNextIdAsync(CancellationToken cancellationToken)
    {
        await semaphore.WaitAsync(cancellationToken);
        try
        {
            var isIdle = _blockSize == 0 || time.GetElapsedTime(_blockReservedAt) > IdleThreshold;
            if (isIdle) await ReleaseUnusedIdsAsync();
            if (_lastIssuedId == _blockEnd) await ReserveBlockAsync(isIdle ? 1 : Math.Min(_blockSize * 2, MaxBlockSize), cancellationToken);
            return new(++_lastIssuedId);
        }
        finally
        {
            semaphore.Release();
        }
    }

    /// <summary>Returns the unused IDs to the database at shutdown.</summary>
    internal async Task ReleaseOnShutdownAsync()
    {
        await semaphore.WaitAsync();
        try
        {
            await ReleaseUnusedIdsAsync();
        }
        finally
        {
            semaphore.Release();
        }
    }

    // Safe to retry: a lost response only skips IDs.
    private async Task ReserveBlockAsync(int size, CancellationToken cancellationToken)
    {
        var (first, last) = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT first_id, last_id FROM take_session_ids($1, $2)", _lastIssuedId, size),
            async (reader, token) =>
            {
                await reader.ReadAsync(token);
                return (reader.GetInt64(0), reader.GetInt64(1));
            },
            cancellationToken
        );
        (_blockSize, _blockReservedAt, _lastIssuedId, _blockEnd) = (size, time.GetTimestamp(), first - 1, last);
    }

    // Discard the IDs locally first and never retry the write. IDs may be lost, but are never issued twice.
    private async Task ReleaseUnusedIdsAsync()
    {
        if (_lastIssuedId == _blockEnd) return;
        var (first, last) = (_lastIssuedId + 1, _blockEnd);
        _blockEnd = _lastIssuedId;
        try
        {
            await database.ExecuteBatchAsync(
                CancellationToken.None,
                DatabaseExecutor.CreateCommand("INSERT INTO free_session_ids (first_id, last_id) VALUES ($1, $2)", first, last));
        }
        catch (StoreUnavailableException)
        {
            // Accept a gap in the IDs instead of failing the run's start.
        }
    }
}
