using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Session numbers from the database: one at a time while runs are rare, so that none is lost and those of several hosts follow each other, and
/// blocks that double while they do not last a second.
/// </summary>
/// <remarks>
/// Not disposable: a grain's services are disposed of when it is deactivated, and this object is everybody's. The gate is the storage's.
/// </remarks>
internal sealed class SessionIds(DatabaseReads database, SemaphoreSlim gate, TimeProvider time) : ISessionIds
{
    // What the sequence gives at once (migration 0120).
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

    /// <summary>Returns what is left, when the host stops.</summary>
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

    // Repeated after an answer that was lost, it only loses numbers.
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

    // Sent once and forgotten before: numbers may be lost, and never be given twice.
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
            // A gap, which is better than a start that fails for it.
        }
    }
}
