using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Operations;

/// <summary>
/// Deletes expired data once an hour: idempotency keys, delivered and dead-lettered notifications, input files, artifacts, webhook
/// deliveries, run starts outside the budget window, and host history. Never deletes events or audit entries.
/// </summary>
internal sealed class Housekeeping : IAsyncDisposable
{
    private const int Chunk = 5000;
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private const string DeleteKeys = """
        DELETE FROM idempotency_keys WHERE ctid = ANY (ARRAY(SELECT ctid FROM idempotency_keys WHERE created_at < $1 LIMIT $2))
        """;

    private const string DeleteNotifications = """
        DELETE FROM outbox WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM outbox WHERE coalesce(delivered_at, dead_at) < $1 AND (delivered_at IS NOT NULL OR dead_at < $2) LIMIT $3))
        """;

    // Longer than any run can wait for a user.
    private static readonly TimeSpan InputFileLifetime = TimeSpan.FromDays(30);

    // Keep files that a schedule or a runbook's folder refers to, because they may be needed only once a year.
    private const string DeleteInputFiles = """
        DELETE FROM input_files WHERE ctid = ANY (ARRAY(
            SELECT f.ctid FROM input_files f WHERE f.used_at < $1 AND NOT EXISTS (
                SELECT FROM schedules s WHERE s.tenant_id = f.tenant_id AND strpos(s.schedule::text, f.sha256) > 0)
            AND NOT EXISTS (SELECT FROM runbooks r WHERE r.tenant_id = f.tenant_id AND f.sha256 = ANY (r.folders)) LIMIT $2))
        """;

    private const string DeleteDeliveries = """
        DELETE FROM hook_deliveries WHERE ctid = ANY (ARRAY(SELECT ctid FROM hook_deliveries WHERE received_at < $1 LIMIT $2))
        """;

    private const string DeleteStarts = "DELETE FROM account_starts WHERE id = ANY (ARRAY(SELECT id FROM account_starts WHERE at < $1 LIMIT $2))";

    private const string DeleteHosts = """
        DELETE FROM host_history WHERE ctid = ANY (ARRAY(SELECT ctid FROM host_history WHERE at < $1 LIMIT $2))
        """;

    private readonly CancellationTokenSource _stop = new();
    private readonly DatabaseReads _database;
    private readonly StorageOptions _options;
    private readonly TimeProvider _time;
    private readonly Task _loop;

    internal Housekeeping(DatabaseReads database, StorageOptions options, TimeProvider time)
    {
        _database = database;
        _options = options;
        _time = time;
        _loop = RunAsync(_stop.Token);
    }

    /// <summary>Deletes expired rows in batches to keep transactions small. Returns the number of rows deleted.</summary>
    internal async Task<int> SweepAsync(CancellationToken cancellationToken)
    {
        var now = _time.GetUtcNow();
        var removed = await SweepAsync(
            () => DatabaseReads.Sql(DeleteKeys, (now - _options.IdempotencyLifetime).UtcDateTime, Chunk),
            cancellationToken
        );
        removed += await SweepAsync(
            () =>
                DatabaseReads.Sql(
                    DeleteNotifications,
                    (now - _options.DeliveredLifetime).UtcDateTime,
                    (now - _options.DeadLifetime).UtcDateTime,
                    Chunk
                ),
            cancellationToken
        );
        removed += await SweepAsync(
            () => DatabaseReads.Sql(DeleteDeliveries, (now - Hooks.HookDeliveries.Lifetime).UtcDateTime, Chunk),
            cancellationToken
        );
        removed += await SweepAsync(() => DatabaseReads.Sql(DeleteStarts, (now - Accounts.AccountStore.Day).UtcDateTime, Chunk), cancellationToken);
        removed += await SweepAsync(() => DatabaseReads.Sql(DeleteHosts, (now - IHostHistory.Lifetime).UtcDateTime, Chunk), cancellationToken);
        removed += await new KeptFileStore(_database, _time).SweepAsync(_options.KeptFileLifetime, cancellationToken);
        return removed + await SweepAsync(() => DatabaseReads.Sql(DeleteInputFiles, (now - InputFileLifetime).UtcDateTime, Chunk), cancellationToken);
    }

    private async Task<int> SweepAsync(Func<NpgsqlBatchCommand> delete, CancellationToken cancellationToken)
    {
        var removed = 0;
        int chunk;
        do
        {
            chunk = await _database.WriteAsync(cancellationToken, delete());
            removed += chunk;
        }
        while (chunk == Chunk);
        return removed;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        using var tick = new PeriodicTimer(Interval, _time);
        while (await tick.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                await SweepAsync(cancellationToken);
            }
            catch (StoreUnavailableException)
            {
                // Try again at the next interval.
            }
        }
    }
}
