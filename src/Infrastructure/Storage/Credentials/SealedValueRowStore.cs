using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Credentials;

/// <summary>Stores sealed (encrypted) values in PostgreSQL.</summary>
internal sealed class SealedValueRowStore(DatabaseExecutor database) : ISealedRowStore
{
    private const int PageSize = 100;

    // Files cannot be read without their tenant's root key. They are deleted too, so that the next upload of one is not skipped.
    private const string DeleteWithFilesSql = """
        WITH tenants AS (
            SELECT tenant_id FROM sealed_values WHERE key_id = $1 AND kind = $2
        ), inputs AS (
            DELETE FROM input_files WHERE tenant_id IN (SELECT tenant_id FROM tenants) AND (header IS NOT NULL OR parts IS NOT NULL)
        ), artifacts AS (
            DELETE FROM kept_files f WHERE tenant_id IN (SELECT tenant_id FROM tenants) AND EXISTS (
                SELECT FROM kept_file_pieces p WHERE p.session_id = f.session_id AND p.sha256 = f.sha256 AND p.header IS NOT NULL)
        )
        DELETE FROM sealed_values WHERE key_id = $1
        """;

    private const string Columns = "tenant_id, kind, name, scope, version, key_id, content";

    // The row lock waits for a concurrent key rotation, so no value is added under the old key after re-encryption has finished.
    private const string InsertSql = $"""
        INSERT INTO sealed_values ({Columns})
        SELECT $1, $2, $3, $4, $5, $6, $7 FROM sealing_key WHERE key_id = $6 FOR SHARE
        ON CONFLICT DO NOTHING
        """;

    public async Task<string?> GetActiveKeyIdAsync(CancellationToken cancellationToken) =>
        (await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT key_id FROM sealing_key"), DatabaseExecutor.CreateListReader(r => r.GetString(0)),
            cancellationToken)).SingleOrDefault();

    public Task SetActiveKeyAsync(string? expectedKeyId, string keyId) => database.ExecuteBatchAsync(
        CancellationToken.None,
        expectedKeyId is null
            ? DatabaseExecutor.CreateCommand("INSERT INTO sealing_key (key_id) VALUES ($1) ON CONFLICT DO NOTHING", keyId)
            : DatabaseExecutor.CreateCommand("UPDATE sealing_key SET key_id = $2 WHERE key_id = $1", expectedKeyId, keyId));

    public async Task<bool> TryAddAsync(SealedRow row) => await database.ExecuteBatchAsync(
        CancellationToken.None,
        DatabaseExecutor.CreateCommand(
            InsertSql, row.Name.Tenant, row.Name.Kind, row.Name.Id, row.Name.Scope, row.Name.Version, row.KeyId, row.Content)) > 0;

    public async Task<SealedRow?> FindByNameAsync(SealedValueName name, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns} FROM sealed_values WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version = $5",
            name.Tenant, name.Kind, name.Id, name.Scope, name.Version);
        // Return the requested name instead of the stored one, so that the value is unsealed against the name that the caller asked for.
        var rows = await database.QueryAsSystemAsync(command, DatabaseExecutor.CreateListReader(ReadSealedRow), cancellationToken);
        return rows is [var row] ? row with { Name = name } : null;
    }

    public Task<IReadOnlyList<SealedRow>> ListByKindAsync(string kind, CancellationToken cancellationToken) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand($"SELECT {Columns} FROM sealed_values WHERE kind = $1 ORDER BY tenant_id, name, version", kind),
        DatabaseExecutor.CreateListReader(ReadSealedRow),
        cancellationToken);

    public Task RemoveUpToVersionAsync(SealedValueName name) => database.ExecuteBatchAsync(CancellationToken.None, DatabaseExecutor.CreateCommand(
        "DELETE FROM sealed_values WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version <= $5",
        name.Tenant, name.Kind, name.Id, name.Scope, name.Version));

    public Task<IReadOnlyList<SealedRow>> ListWithOtherKeysAsync(string keyId, SealedValueName? after, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(
            $"""
            SELECT {Columns} FROM sealed_values WHERE key_id <> $1 AND (tenant_id, kind, name, scope, version) > ($2, $3, $4, $5, $6)
            ORDER BY tenant_id, kind, name, scope, version LIMIT {PageSize}
            """,
            keyId, after?.Tenant ?? "", after?.Kind ?? "", after?.Id ?? "", after?.Scope ?? "", after?.Version ?? 0),
        DatabaseExecutor.CreateListReader(ReadSealedRow),
        cancellationToken);

    public async Task<bool> TryReplaceAsync(SealedRow row, string previousKeyId) =>
        await database.ExecuteBatchAsync(CancellationToken.None, DatabaseExecutor.CreateCommand(
        """
        UPDATE sealed_values SET key_id = $7, content = $8
        WHERE tenant_id = $1 AND kind = $2 AND name = $3 AND scope = $4 AND version = $5 AND key_id = $6
        """,
        row.Name.Tenant, row.Name.Kind, row.Name.Id, row.Name.Scope, row.Name.Version, previousKeyId, row.KeyId, row.Content)) > 0;

    public Task<int> DeleteByKeyAsync(string keyId) => database.ExecuteBatchAsync(
        CancellationToken.None,
        DatabaseExecutor.CreateCommand(DeleteWithFilesSql, keyId, SealedValueKinds.ShellStateKey),
        DatabaseExecutor.CreateCommand("DELETE FROM sealing_key WHERE key_id = $1", keyId));

    private static SealedRow ReadSealedRow(NpgsqlDataReader row) => new(
        new(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetInt64(4)), row.GetString(5), row.GetFieldValue<byte[]>(6));
}
