using Cavra.Actors.Domain.Hooks;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Registries;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>
/// Stores webhooks as versioned JSON documents, along with their secrets. <see cref="HookDeliveryStore"/> stores deliveries and the runs that
/// alerts started.
/// </summary>
internal sealed class HookStore(DatabaseExecutor database) : RegistryStore<StoredHook>(database, RevisionsSql, "hooks", "hook"), IHookStore
{
    private const string InsertSql = """
        INSERT INTO hooks (tenant_id, name, hook_id, version, hook, secret) VALUES ($1, $2, $3, $4, $5::jsonb, $6)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE hooks SET version = $4, hook = $5::jsonb, secret = $6
        WHERE tenant_id = $1 AND name = $2 AND hook_id = $3 AND version = $4 - 1 RETURNING 1
        """;

    private const string DeleteSql = "DELETE FROM hooks WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1";

    private static readonly string RevisionsSql =
        $"(SELECT tenant_id, {DatabaseExecutor.BuildRevisionSql("hook_id || ' ' || version")} FROM hooks GROUP BY tenant_id)";

    private readonly HookDeliveryStore _deliveries = new(database);
    private readonly HookWaitQueueReader _waitQueue = new(database);

    /// <inheritdoc/>
    protected override string ExtraColumns => ", i.secret";

    /// <summary>Saves or deletes one hook. The hook's own version is the fence.</summary>
    public override Task<bool> SaveAsync(RegistryChange<StoredHook> change)
    {
        var tenant = change.Tenant.Value;
        if (change.Removed is [var removed])
            return Writer.TrySaveAsync(tenant, DeleteSql, [tenant, removed.Name, removed.Version], change.Audit);
        var (hook, secret) = change.Saved.Single();
        return Writer.TrySaveAsync(
            tenant, hook.Version > 1 ? UpdateSql : InsertSql,
            [tenant, hook.Name, hook.HookId, hook.Version, JsonSerializer.Serialize(hook, WireJson.Options), secret], change.Audit);
    }

    public async Task<HookHistory> GetHistoryAsync(HookHistoryQuery query)
    {
        var history = await _deliveries.LoadHistoryAsync(query);
        return history.OriginalDelivery is null ? await _waitQueue.AddWaitingAndEndedAlertsAsync(history, query) : history;
    }

    public Task<HookDelivery> SaveDeliveryAsync(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes) =>
        _deliveries.SaveDeliveryAsync(hookId, delivery, deliveryKey, changes);

    public Task ReportRefusalAsync(ReceivedAlerts received, RoutedAlert alert, string code, DateTimeOffset now) => new FencedWriter(Database)
        .TrySaveAsync(received.Actor.Tenant.Value, "SELECT 1", [], [], outbox: [HookNotificationBuilder.CreateRefusedRow(received, alert, code, now)]);

    public Task SaveAlertOutcomesAsync(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit = null) =>
        _deliveries.SaveChangesAsync(hookId, changes, now, audit);

    public Task<PendingHookWork?> GetPendingWorkAsync(string hookId, DateTimeOffset silentSince, int limit) =>
        _waitQueue.LoadPendingWorkAsync(hookId, silentSince, limit);

    public Task<IReadOnlyList<string>> FindHooksWithPendingWorkAsync(DateTimeOffset silentSince, CancellationToken cancellationToken) =>
        _waitQueue.ListHookIdsWithWorkAsync(silentSince, cancellationToken);

    public Task<IReadOnlyDictionary<string, int>> CountWaitingAlertsAsync(TenantId tenant, CancellationToken cancellationToken) =>
        _waitQueue.CountWaitingByHookAsync(tenant, cancellationToken);

    public Task<Page<WaitingAlert>> ListWaitingAlertsAsync(
        TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken) =>
        _waitQueue.ListWaitingAlertsAsync(tenant, hookId, limit, cursor, cancellationToken);

    public Task<Page<HookDelivery>> ListDeliveriesAsync(
        TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken) =>
        _deliveries.ListDeliveriesAsync(tenant, hookId, limit, cursor, cancellationToken);

    /// <inheritdoc/>
    protected override StoredHook ReadItem(string json, NpgsqlDataReader row) =>
        new(JsonSerializer.Deserialize<Hook>(json, WireJson.Options)!, row.GetFieldValue<byte[]>(2));

    /// <summary>Reads a hook from a row whose first two columns are <c>tenant_id</c> and <c>hook</c>.</summary>
    internal static Hook ReadHook(NpgsqlDataReader row) =>
        JsonSerializer.Deserialize<Hook>(row.GetString(1), WireJson.Options)! with { Tenant = new(row.GetString(0)) };
}
