using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Sessions;

namespace Cavra.Actors.Storage.Copying;

/// <summary>
/// Deletes the unfinished downloads and artifacts of runs that have failed or were cancelled. It looks only while this server receives a file,
/// and <see cref="Operations.ExpiredDataCleaner"/> finds the rest.
/// </summary>
internal sealed class AbandonedFileCleaner : IAsyncDisposable
{
    // A download is finished once it has its summary. A lost worker can return and finish it.
    private const string GiveUpSql = """
        WITH unfinished AS (
            SELECT tenant_id, owner, copy_id, EXISTS (
                SELECT FROM execution_sessions s WHERE s.session_id = substring(copy_id FROM '^download-(\d+)-')::bigint
                    AND s.live AND (s.state = 'executing' OR s.reason = 'worker_lost')) AS is_running
            FROM copy_chunks WHERE copy_id LIKE 'download-%' GROUP BY tenant_id, owner, copy_id HAVING max(number) < $1
        ), downloads AS (
            UPDATE copy_chunks c SET expires_at = '-infinity' FROM unfinished u
            WHERE (c.tenant_id, c.owner, c.copy_id) = (u.tenant_id, u.owner, u.copy_id) AND NOT u.is_running RETURNING 1
        ), artifacts AS (
            UPDATE kept_files f SET began_at = '-infinity'
            WHERE NOT is_whole AND EXISTS (SELECT FROM execution_sessions s WHERE s.session_id = f.session_id AND NOT s.live) RETURNING 1
        )
        SELECT EXISTS (SELECT FROM downloads) OR EXISTS (SELECT FROM artifacts),
            EXISTS (SELECT FROM unfinished) OR EXISTS (SELECT FROM kept_files WHERE NOT is_whole)
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly SemaphoreSlim _wakeUps = new(0);
    private readonly DatabaseExecutor _database;
    private readonly TimeProvider _time;
    private readonly Task _loop;

    internal AbandonedFileCleaner(DatabaseExecutor database, TimeProvider time)
    {
        _database = database;
        _time = time;
        _loop = RunAsync(_stopSource.Token);
    }

    /// <summary>Marks the abandoned files as expired.</summary>
    internal static Task<(bool HasAbandoned, bool HasUnfinished)> GiveUpAsync(DatabaseExecutor database, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(GiveUpSql, FileCopy.SummaryChunk),
            static async (rows, token) => await rows.ReadAsync(token) ? (rows.GetBoolean(0), rows.GetBoolean(1)) : default,
            cancellationToken);

    internal void Watch()
    {
        if (_wakeUps.CurrentCount == 0)
            _wakeUps.Release();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
        _wakeUps.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _wakeUps.WaitAsync(cancellationToken);
            await Task.Delay(Interval, _time, cancellationToken);
            try
            {
                var (hasAbandoned, hasUnfinished) = await GiveUpAsync(_database, cancellationToken);
                if (hasUnfinished)
                    Watch();
                if (!hasAbandoned)
                    continue;
                await new CopyChunkStore(_database, _time).DeleteExpiredAsync(cancellationToken);
                await new ArtifactCleaner(_database, _time).DeleteUnfinishedAsync(DateTime.UnixEpoch, cancellationToken);
            }
            catch (StoreUnavailableException)
            {
                Watch();
            }
        }
    }
}
