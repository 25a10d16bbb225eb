using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Registries;

/// <summary>
/// Stores a tenant's named items of one kind as JSON documents in the <paramref name="itemTable"/> table. A per-tenant revision in the
/// <paramref name="revisionTable"/> table fences changes: of two changes based on the same revision, only one is stored.
/// </summary>
internal class RegistryStore<T>(DatabaseExecutor database, string revisionTable, string itemTable, string documentColumn) : IRegistryStore<T>
    where T : IRegistryItem<T>
{
    protected DatabaseExecutor Database { get; } = database;

    protected FencedWriter Writer { get; } = new(database);

    /// <summary>Additional columns to select for <see cref="ReadItem"/>, each preceded by a comma.</summary>
    protected virtual string ExtraColumns => "";

    public Task<IReadOnlyDictionary<TenantId, long>> GetRevisionsAsync(CancellationToken cancellationToken) =>
        Database.QueryRevisionsAsync($"SELECT tenant_id, revision FROM {revisionTable} r", cancellationToken);

    // Uses one statement so that the revision and the items come from the same snapshot.
    public Task<Registry<T>> LoadRegistryAsync(TenantId tenant, CancellationToken cancellationToken) => Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(
            $"SELECT r.revision, i.{documentColumn}::text{ExtraColumns} FROM {revisionTable} r LEFT JOIN {itemTable} i USING (tenant_id) WHERE r.tenant_id = $1",
            tenant.Value),
        async (rows, token) =>
        {
            var (revision, itemsByName) = (0L, new Dictionary<string, T>(StringComparer.Ordinal));
            while (await rows.ReadAsync(token))
            {
                revision = rows.GetInt64(0);
                var json = rows.GetStringOrNull(1);
                if (json is null) continue;
                var item = ReadItem(json, rows);
                itemsByName[item.Name] = item.WithUpdateMetadata(tenant, item.Version, item.UpdatedAt, item.UpdatedBy);
            }

            return new Registry<T>(tenant, revision, itemsByName.ToFrozenDictionary(StringComparer.Ordinal));
        },
        cancellationToken);

    public virtual Task<bool> SaveAsync(RegistryChange<T> change) => SaveWithExtraCtesAsync(change, "");

    /// <summary>Saves a change together with additional common table expressions, whose parameters start at $6.</summary>
    protected Task<bool> SaveWithExtraCtesAsync(RegistryChange<T> change, string extraCtes, params IReadOnlyList<object?> parameters) =>
        Writer.TrySaveAsync(
        change.Tenant.Value,
        $"""
        INSERT INTO {revisionTable} AS r (tenant_id, revision) VALUES ($1, $2 + 1)
        ON CONFLICT (tenant_id) DO UPDATE SET revision = excluded.revision WHERE r.revision = $2
        RETURNING 1
        """,
        [
            change.Tenant.Value, change.Revision, change.Removed.Select(i => i.Name).ToArray(), change.Saved.Select(i => i.Name).ToArray(),
            change.Saved.Select(i => JsonSerializer.Serialize(i, WireJson.Options)).ToArray(), .. parameters,
        ],
        change.Audit,
        $"""
        , gone AS (
            DELETE FROM {itemTable} WHERE tenant_id = $1 AND name = ANY ($3) AND EXISTS (SELECT FROM won)
        ), saved AS (
            INSERT INTO {itemTable} (tenant_id, name, {documentColumn})
            SELECT $1, s.name, s.document::jsonb FROM unnest($4::text[], $5::text[]) AS s(name, document) WHERE EXISTS (SELECT FROM won)
            ON CONFLICT (tenant_id, name) DO UPDATE SET {documentColumn} = excluded.{documentColumn}
            RETURNING name, {documentColumn}
        ){extraCtes}
        """);

    /// <summary>Creates an item from its JSON document (the second column) and any <see cref="ExtraColumns"/>.</summary>
    protected virtual T ReadItem(string json, NpgsqlDataReader row) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;
}
