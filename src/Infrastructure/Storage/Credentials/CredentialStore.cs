using System.Collections.Frozen;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Credentials;

/// <summary>Stores credential metadata in PostgreSQL.</summary>
internal sealed class CredentialStore(DatabaseExecutor database) : ICredentialStore
{
    private const string Columns =
        "tenant_id, credential_id, scope, capability, source, vault_mount, vault_path, vault_field, version, updated_at, updated_by";

    private const string SelectSql = $"SELECT {Columns} FROM credentials";

    private const string KeyPredicateSql = "tenant_id = $1 AND credential_id = $2 AND scope = $3";
    private const string OrderBySql = "ORDER BY tenant_id, credential_id, scope";

    private const string InsertSql = $"""
        INSERT INTO credentials ({Columns}) VALUES ($1, $2, $3, $4::text, $5, $6::text, $7::text, $8::text, $9, $10, $11)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = $"""
        UPDATE credentials SET capability = $4::text, source = $5, vault_mount = $6::text, vault_path = $7::text, vault_field = $8::text,
            version = $9, updated_at = $10, updated_by = $11
        WHERE {KeyPredicateSql} AND version <= $12 RETURNING 1
        """;

    private static readonly string SelectRevisionsSql = $"""
        SELECT tenant_id, {DatabaseExecutor.BuildRevisionSql("credential_id || ' ' || scope || ' ' || version")}
        FROM credentials GROUP BY tenant_id
        """;

    private readonly FencedWriter _write = new(database);

    public Task<IReadOnlyDictionary<TenantId, long>> GetRevisionsAsync(CancellationToken cancellationToken) =>
        database.QueryRevisionsAsync(SelectRevisionsSql, cancellationToken);

    public async Task<Registry<ImmutableArray<Credential>>> LoadRegistryAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var rows = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                $"SELECT c.*, r.revision FROM ({SelectSql} WHERE tenant_id = $1 {OrderBySql}) c JOIN ({SelectRevisionsSql}) r USING (tenant_id)",
                tenant.Value),
            DatabaseExecutor.CreateListReader(row => (Credential: ReadCredential(row), Revision: row.GetInt64(11))),
            cancellationToken);
        var byId = rows.Select(r => r.Credential).GroupBy(c => c.CredentialId, StringComparer.Ordinal);
        return new(
            tenant, rows.Select(r => r.Revision).FirstOrDefault(),
            byId.ToFrozenDictionary(g => g.Key, g => g.ToImmutableArray(), StringComparer.Ordinal));
    }

    public Task<IReadOnlyList<Credential>> ListForAllTenantsAsync(CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand($"{SelectSql} {OrderBySql}"), DatabaseExecutor.CreateListReader(ReadCredential), cancellationToken);

    public Task<IReadOnlyList<Credential>> FindByIdAsync(TenantId tenant, string id, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand($"{SelectSql} WHERE tenant_id = $1 AND credential_id = $2 {OrderBySql}", tenant.Value, id),
        DatabaseExecutor.CreateListReader(ReadCredential),
        cancellationToken);

    public Task<bool> TrySaveAsync(Credential credential, long expectedVersion, AuditEntry audit)
    {
        List<object?> row =
        [
            credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.GetName(credential.Scope), credential.Capability,
            WireNames<CredentialSource>.GetName(credential.Source), credential.VaultMount, credential.VaultPath, credential.VaultField,
            credential.Version, credential.UpdatedAt.UtcDateTime, credential.UpdatedBy,
        ];
        if (expectedVersion > 0) row.Add(expectedVersion);
        return TryWriteWithAuditAsync(expectedVersion > 0 ? UpdateSql : InsertSql, row, audit);
    }

    public Task<bool> TryRemoveAsync(Credential credential, AuditEntry audit) => TryWriteWithAuditAsync(
        $"DELETE FROM credentials WHERE {KeyPredicateSql} AND version = $4 RETURNING 1",
        [credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.GetName(credential.Scope), credential.Version],
        audit);

    private Task<bool> TryWriteWithAuditAsync(string fenceSql, IReadOnlyList<object?> parameters, AuditEntry audit) =>
        _write.TrySaveAsync(audit.Tenant.Value, fenceSql, parameters, [audit]);

    private static Credential ReadCredential(NpgsqlDataReader reader) => new()
    {
        Tenant = new(reader.GetString(0)),
        CredentialId = reader.GetString(1),
        Scope = WireNames<TargetEnvironment>.Parse(reader.GetString(2)),
        Capability = reader.GetStringOrNull(3),
        Source = WireNames<CredentialSource>.Parse(reader.GetString(4)),
        VaultMount = reader.GetStringOrNull(5),
        VaultPath = reader.GetStringOrNull(6),
        VaultField = reader.GetStringOrNull(7),
        Version = reader.GetInt64(8),
        UpdatedAt = new(reader.GetDateTime(9)),
        UpdatedBy = reader.GetString(10),
    };
}
