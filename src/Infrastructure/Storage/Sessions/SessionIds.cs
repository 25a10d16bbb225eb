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
internal sealed class SessionIds(DatabaseReads database, SemaphoreSlim gate, TimeProvider time) : ISessionIds
{
    // The number of IDs that the database sequence hands out per call (migration 0120).
    private const int MostAtOnce = 64;
    private static readonly TimeSpan Lull = TimeSpan.FromSeconds(1);
    private int _size;
    private long _takenAt;
    private long _last;
    private long _end;

    public async ValueTask<SessionId> Next(CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            var isQuiet = _size == 0 || time.GetElapsedTime(_takenAt) > Lull;
            if (isQuiet) await GiveBack();
            if (_last == _end) await Take(isQuiet ? 1 : Math.Min(_size * 2, MostAtOnce), cancellationToken);
            return new(++_last);
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Returns the unused IDs to the database at shutdown.</summary>
    internal async Task Stop()
    {
        await gate.WaitAsync();
        try
        {
            await GiveBack();
        }
        finally
        {
            gate.Release();
        }
    }

    // Safe to retry: a lost response only skips IDs.
    private async Task Take(int size, CancellationToken cancellationToken)
    {
        var (first, last) = await database.AsSystemAsync(
            DatabaseReads.Sql("SELECT first_id, last_id FROM take_session_ids($1, $2)", _last, size),
            async (reader, token) =>
            {
                await reader.ReadAsync(token);
                return (reader.GetInt64(0), reader.GetInt64(1));
            },
            cancellationToken
        );
        (_size, _takenAt, _last, _end) = (size, time.GetTimestamp(), first - 1, last);
    }

    // Discard the IDs locally first and never retry the write. IDs may be lost, but are never issued twice.
    private async Task GiveBack()
    {
        if (_last == _end) return;
        var (first, last) = (_last + 1, _end);
        _end = _last;
        try
        {
            await database.WriteAsync(
                CancellationToken.None, DatabaseReads.Sql("INSERT INTO free_session_ids (first_id, last_id) VALUES ($1, $2)", first, last));
        }
        catch (StoreUnavailableException)
        {
            // Accept a gap in the IDs instead of failing the run's start.
        }
    }
}
