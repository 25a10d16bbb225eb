using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Copying;
using Cavra.Actors.Storage.Notifications;
using Cavra.Actors.Storage.ReversibleChanges;
using Cavra.Actors.Storage.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Operations;

/// <summary>
/// Deletes expired data once an hour: idempotency keys, delivered and dead-lettered notifications, input files, artifacts, webhook
/// deliveries, run starts outside the budget window, host history, and the saved objects of runs that can no longer be undone. Never deletes
/// events or audit entries.
/// </summary>
internal sealed class ExpiredDataCleaner : IAsyncDisposable
{
    private const int BatchSize = 5000;
    private static readonly TimeSpan SweepInterval = TimeSpan.FromHours(1);

    private const string DeleteKeysSql = """
        DELETE FROM idempotency_keys WHERE ctid = ANY (ARRAY(SELECT ctid FROM idempotency_keys WHERE created_at < $1 LIMIT $2))
        """;

    private const string DeleteNotificationsSql = """
        DELETE FROM outbox WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM outbox WHERE coalesce(delivered_at, dead_at) < $1 AND (delivered_at IS NOT NULL OR dead_at < $2) LIMIT $3))
        """;

    // Longer than any run can wait for a user.
    private static readonly TimeSpan InputFileLifetime = TimeSpan.FromDays(30);

    // Keep files that a schedule or a runbook's folder refers to, because they may be needed only once a year.
    private const string DeleteInputFilesSql = """
        DELETE FROM input_files WHERE ctid = ANY (ARRAY(
            SELECT f.ctid FROM input_files f WHERE f.used_at < $1 AND NOT EXISTS (
                SELECT FROM schedules s WHERE s.tenant_id = f.tenant_id AND strpos(s.schedule::text, f.sha256) > 0)
            AND NOT EXISTS (SELECT FROM input_files w WHERE w.tenant_id = f.tenant_id AND w.parts IS NOT NULL AND f.sha256 = ANY (w.parts))
            AND NOT EXISTS (SELECT FROM runbooks r WHERE r.tenant_id = f.tenant_id AND f.sha256 = ANY (r.folders)) LIMIT $2))
        """;

    private const string DeleteDeliveriesSql = """
        DELETE FROM hook_deliveries WHERE ctid = ANY (ARRAY(SELECT ctid FROM hook_deliveries WHERE received_at < $1 LIMIT $2))
        """;

    private const string DeleteAccountStartsSql =
        "DELETE FROM account_starts WHERE id = ANY (ARRAY(SELECT id FROM account_starts WHERE at < $1 LIMIT $2))";

    private const string DeleteHostHistorySql = """
        DELETE FROM host_history WHERE ctid = ANY (ARRAY(SELECT ctid FROM host_history WHERE at < $1 LIMIT $2))
        """;

    private readonly CancellationTokenSource _stopSource = new();
    private readonly DatabaseExecutor _database;
    private readonly StorageOptions _options;
    private readonly TimeProvider _time;
    private readonly Task _loop;

    internal ExpiredDataCleaner(DatabaseExecutor database, StorageOptions options, TimeProvider time)
    {
        _database = database;
        _options = options;
        _time = time;
        Clock = new(database, time);
        _loop = RunCleanupLoopAsync(_stopSource.Token);
    }

    internal ClockWatch Clock { get; }

    /// <summary>Deletes expired rows in batches to keep transactions small. Returns the number of rows deleted.</summary>
    internal async Task<int> DeleteExpiredAsync(CancellationToken cancellationToken)
    {
        var now = _time.GetUtcNow();
        var removed = await DeleteInBatchesAsync(
            () => DatabaseExecutor.CreateCommand(DeleteKeysSql, (now - _options.IdempotencyLifetime).UtcDateTime, BatchSize),
            cancellationToken
        );
        removed += await DeleteInBatchesAsync(
            () =>
                DatabaseExecutor.CreateCommand(
                    DeleteNotificationsSql,
                    (now - _options.DeliveredLifetime).UtcDateTime,
                    (now - _options.DeadLetterLifetime).UtcDateTime,
                    BatchSize
                ),
            cancellationToken
        );
        removed += await DeleteInBatchesAsync(
            () => DatabaseExecutor.CreateCommand(DeleteDeliveriesSql, (now - Hooks.HookDeliveryStore.Lifetime).UtcDateTime, BatchSize),
            cancellationToken
        );
        removed += await DeleteInBatchesAsync(() => DatabaseExecutor.CreateCommand(
            DeleteAccountStartsSql, (now - Accounts.AccountStore.BudgetWindow).UtcDateTime, BatchSize), cancellationToken);
        removed += await DeleteInBatchesAsync(() =>
            DatabaseExecutor.CreateCommand(DeleteHostHistorySql, (now - IHostHistoryReader.Lifetime).UtcDateTime, BatchSize), cancellationToken);
        foreach (var sql in new[] { SavedObjectStore.ObjectsTable, SavedObjectStore.ResultsTable }.Select(SavedObjectStore.GetDeleteEndedSql))
            removed += await DeleteInBatchesAsync(
                () => DatabaseExecutor.CreateCommand(sql, BatchSize, (now - _options.SavedCopyLifetime).UtcDateTime), cancellationToken);
        removed += await DeleteInBatchesAsync(() => DatabaseExecutor.CreateCommand(SlackStore.DeleteOldMessagesSql, BatchSize), cancellationToken);
        await AbandonedFileCleaner.GiveUpAsync(_database, cancellationToken);
        removed += await new CopyChunkStore(_database, _time).DeleteExpiredAsync(cancellationToken);
        removed += await new ArtifactCleaner(_database, _time).DeleteExpiredAsync(_options.ArtifactLifetime, cancellationToken);
        return removed + await DeleteInBatchesAsync(
            () => DatabaseExecutor.CreateCommand(DeleteInputFilesSql, (now - InputFileLifetime).UtcDateTime, BatchSize), cancellationToken);
    }

    private async Task<int> DeleteInBatchesAsync(Func<NpgsqlBatchCommand> createCommand, CancellationToken cancellationToken)
    {
        var removed = 0;
        int batchCount;
        do
        {
            batchCount = await _database.ExecuteBatchAsync(cancellationToken, createCommand());
            removed += batchCount;
        }
        while (batchCount == BatchSize);
        return removed;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private async Task RunCleanupLoopAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(SweepInterval, _time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                await Clock.ObserveAsync(cancellationToken);
                if (Clock.IsTrusted) await DeleteExpiredAsync(cancellationToken);
            }
            catch (StoreUnavailableException)
            {
                // Try again at the next interval.
            }
        }
    }
}
