using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Credentials;

/// <summary>Stores sealed (encrypted) values in PostgreSQL.</summary>
internal sealed class SealedRows(DatabaseReads database) : ISealedRows
{
    private const int PageSize = 100;
    private const string Columns = "tenant_id, kind, name, scope, version, key_id, content";

    // The row lock waits for a concurrent key rotation, so no value is added under the old key after re-encryption has finished.
    private const string Insert = $"""
        INSERT INTO sealed_values ({Columns})
        SELECT $1, $2, $3, $4, $5, $6, $7 FROM sealing_key WHERE key_id = $6 FOR SHARE
        ON CONFLICT DO NOTHING
        """;

    public async Task<string?> SealingKey(CancellationToken cancellationToken) =>
        (await database.AsSystemAsync(
            DatabaseReads.Sql("SELECT key_id FROM sealing_key"), DatabaseReads.ListOf(r => r.GetString(0)), cancellationToken)).SingleOrDefault();

    public Task UseKey(string? before, string keyId) => database.WriteAsync(
        CancellationToken.None,
        before is null
            ? DatabaseReads.Sql("INSERT INTO sealing_key (key_id) VALUES ($1) ON CONFLICT DO NOTHING", keyId)
            : DatabaseReads.Sql("UPDATE sealing_key SET key_id = $2 WHERE key_id = $1", before, keyId));

    public async Task<bool> Add(SealedRow row) => await database.WriteAsync(
        CancellationToken.None,
        DatabaseReads.Sql(Insert, row.Name.Tenant, row.Name.Kind, row.Name.Id, row.Name.Scope, row.Name.Version, row.KeyId, row.Content)) > 0;

    public async Task<SealedRow?> Find(SealedName name, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(
            $"SELECT {Columns} FROM sealed_values WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version = $5",
            name.Tenant, name.Kind, name.Id, name.Scope, name.Version);
        // Return the requested name instead of the stored one, so that the value is unsealed against the name that the caller asked for.
        var rows = await database.AsSystemAsync(command, DatabaseReads.ListOf(Read), cancellationToken);
        return rows is [var row] ? row with { Name = name } : null;
    }

    public Task<IReadOnlyList<SealedRow>> All(string kind, CancellationToken cancellationToken) => database.AsSystemAsync(
        DatabaseReads.Sql($"SELECT {Columns} FROM sealed_values WHERE kind = $1 ORDER BY tenant_id, name, version", kind), DatabaseReads.ListOf(Read),
        cancellationToken);

    public Task Remove(SealedName name) => database.WriteAsync(CancellationToken.None, DatabaseReads.Sql(
        "DELETE FROM sealed_values WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version <= $5",
        name.Tenant, name.Kind, name.Id, name.Scope, name.Version));

    public Task<IReadOnlyList<SealedRow>> Others(string keyId, SealedName? after, CancellationToken cancellationToken) => database.AsSystemAsync(
        DatabaseReads.Sql(
            $"""
            SELECT {Columns} FROM sealed_values WHERE key_id <> $1 AND (tenant_id, kind, name, scope, version) > ($2, $3, $4, $5, $6)
            ORDER BY tenant_id, kind, name, scope, version LIMIT {PageSize}
            """,
            keyId, after?.Tenant ?? "", after?.Kind ?? "", after?.Id ?? "", after?.Scope ?? "", after?.Version ?? 0),
        DatabaseReads.ListOf(Read),
        cancellationToken);

    public async Task<bool> Replace(SealedRow row, string before) => await database.WriteAsync(CancellationToken.None, DatabaseReads.Sql(
        """
        UPDATE sealed_values SET key_id = $7, content = $8
        WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version = $5 AND key_id = $6
        """,
        row.Name.Tenant, row.Name.Kind, row.Name.Id, row.Name.Scope, row.Name.Version, before, row.KeyId, row.Content)) > 0;

    public Task<int> Forget(string keyId) => database.WriteAsync(
        CancellationToken.None,
        DatabaseReads.Sql("DELETE FROM sealed_values WHERE key_id = $1", keyId),
        DatabaseReads.Sql("DELETE FROM sealing_key WHERE key_id = $1", keyId));

    private static SealedRow Read(NpgsqlDataReader row) => new(
        new(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetInt64(4)), row.GetString(5), row.GetFieldValue<byte[]>(6));
}
