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
/// Stores webhooks as versioned JSON documents, along with their secrets. <see cref="HookDeliveries"/> stores deliveries and the runs that
/// alerts started.
/// </summary>
internal sealed class HookStore(DatabaseReads database) : RegistryStore<StoredHook>(database, Revision, "hooks", "hook"), IHookStore
{
    private const string Insert = """
        INSERT INTO hooks (tenant_id, name, hook_id, version, hook, secret) VALUES ($1, $2, $3, $4, $5::jsonb, $6)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string Update = """
        UPDATE hooks SET version = $4, hook = $5::jsonb, secret = $6
        WHERE tenant_id = $1 AND name = $2 AND hook_id = $3 AND version = $4 - 1 RETURNING 1
        """;

    private const string Delete = "DELETE FROM hooks WHERE tenant_id = $1 AND name = $2 AND version = $3 RETURNING 1";

    private static readonly string Revision =
        $"(SELECT tenant_id, {DatabaseReads.RevisionOf("hook_id || ' ' || version")} FROM hooks GROUP BY tenant_id)";

    private readonly HookDeliveries _deliveries = new(database);
    private readonly HookWaits _waits = new(database);

    /// <inheritdoc/>
    protected override string Columns => ", i.secret";

    /// <summary>
    /// Saves or deletes one hook. The hook's own version is the fence, because servers of earlier releases check only that version.
    /// </summary>
    public override Task<bool> Save(RegistryChange<StoredHook> change)
    {
        var tenant = change.Tenant.Value;
        if (change.Removed is [var gone]) return Write.SaveAsync(tenant, Delete, [tenant, gone.Name, gone.Version], change.Audit);
        var (hook, secret) = change.Saved.Single();
        return Write.SaveAsync(
            tenant, hook.Version > 1 ? Update : Insert,
            [tenant, hook.Name, hook.HookId, hook.Version, JsonSerializer.Serialize(hook, WireJson.Options), secret], change.Audit);
    }

    public async Task<HookHistory> History(HookQuestion question)
    {
        var history = await _deliveries.History(question);
        return history.Repeated is null ? await _waits.Complete(history, question) : history;
    }

    public Task<HookDelivery> Keep(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes) =>
        _deliveries.Keep(hookId, delivery, deliveryKey, changes);

    public Task Keep(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit = null) =>
        _deliveries.Keep(hookId, changes, now, audit);

    public Task<HookWork?> Work(string hookId, DateTimeOffset silentSince, int limit) => _waits.Work(hookId, silentSince, limit);

    public Task<IReadOnlyList<string>> WithWork(DateTimeOffset silentSince, CancellationToken cancellationToken) =>
        _waits.WithWork(silentSince, cancellationToken);

    public Task<IReadOnlyDictionary<string, int>> Waiting(TenantId tenant, CancellationToken cancellationToken) =>
        _waits.Counts(tenant, cancellationToken);

    public Task<Page<WaitingAlert>> Waiting(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken) =>
        _waits.List(tenant, hookId, limit, cursor, cancellationToken);

    public Task<Page<HookDelivery>> Deliveries(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken) =>
        _deliveries.List(tenant, hookId, limit, cursor, cancellationToken);

    /// <inheritdoc/>
    protected override StoredHook Read(string json, NpgsqlDataReader row) =>
        new(JsonSerializer.Deserialize<Hook>(json, WireJson.Options)!, row.GetFieldValue<byte[]>(2));

    /// <summary>Reads a hook from a row whose first two columns are <c>tenant_id</c> and <c>hook</c>.</summary>
    internal static Hook ReadHook(NpgsqlDataReader row) =>
        JsonSerializer.Deserialize<Hook>(row.GetString(1), WireJson.Options)! with { Tenant = new(row.GetString(0)) };
}
