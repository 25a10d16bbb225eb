using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Registries;

/// <summary>
/// Stores a tenant's named items of one kind as JSON documents in the <paramref name="items"/> table. A per-tenant revision in the
/// <paramref name="registries"/> table fences changes: of two changes based on the same revision, only one is stored.
/// </summary>
internal class RegistryStore<T>(DatabaseReads database, string registries, string items, string document) : IRegistryStore<T>
    where T : INamed<T>
{
    protected DatabaseReads Database { get; } = database;

    protected FencedWrite Write { get; } = new(database);

    /// <summary>Additional columns to select for <see cref="Read"/>, each preceded by a comma.</summary>
    protected virtual string Columns => "";

    public Task<IReadOnlyDictionary<TenantId, long>> Revisions(CancellationToken cancellationToken) =>
        Database.RevisionsAsync($"SELECT tenant_id, revision FROM {registries} r", cancellationToken);

    // Uses one statement so that the revision and the items come from the same snapshot.
    public Task<Registry<T>> Load(TenantId tenant, CancellationToken cancellationToken) => Database.AsSystemAsync(
        DatabaseReads.Sql(
            $"SELECT r.revision, i.{document}::text{Columns} FROM {registries} r LEFT JOIN {items} i USING (tenant_id) WHERE r.tenant_id = $1",
            tenant.Value),
        async (rows, token) =>
        {
            var (revision, things) = (0L, new Dictionary<string, T>(StringComparer.Ordinal));
            while (await rows.ReadAsync(token))
            {
                revision = rows.GetInt64(0);
                if (rows.TextOrNull(1) is not { } json) continue;
                var thing = Read(json, rows);
                things[thing.Name] = thing.Stamped(tenant, thing.Version, thing.UpdatedAt, thing.UpdatedBy);
            }

            return new Registry<T>(tenant, revision, things.ToFrozenDictionary(StringComparer.Ordinal));
        },
        cancellationToken);

    public virtual Task<bool> Save(RegistryChange<T> change) => Save(change, "");

    /// <summary>Saves a change together with additional common table expressions, whose parameters start at $6.</summary>
    protected Task<bool> Save(RegistryChange<T> change, string further, params IReadOnlyList<object?> parameters) => Write.SaveAsync(
        change.Tenant.Value,
        $"""
        INSERT INTO {registries} AS r (tenant_id, revision) VALUES ($1, $2 + 1)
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
            DELETE FROM {items} WHERE tenant_id = $1 AND name = ANY ($3) AND EXISTS (SELECT FROM won)
        ), saved AS (
            INSERT INTO {items} (tenant_id, name, {document})
            SELECT $1, s.name, s.document::jsonb FROM unnest($4::text[], $5::text[]) AS s(name, document) WHERE EXISTS (SELECT FROM won)
            ON CONFLICT (tenant_id, name) DO UPDATE SET {document} = excluded.{document}
            RETURNING name, {document}
        ){further}
        """);

    /// <summary>Creates an item from its JSON document (the second column) and any <see cref="Columns"/>.</summary>
    protected virtual T Read(string json, NpgsqlDataReader row) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;
}
