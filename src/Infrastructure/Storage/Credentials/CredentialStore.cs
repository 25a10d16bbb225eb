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
internal sealed class CredentialStore(DatabaseReads database) : ICredentialStore
{
    private const string Columns =
        "tenant_id, credential_id, scope, capability, source, vault_mount, vault_path, vault_field, version, updated_at, updated_by";

    // Servers of earlier releases use only this table, which holds one environment per credential ID.
    private const string First = "credentials";
    private const string Further = "further_credentials";

    // An older server may have moved a primary row to an environment that also has a row in the overflow table. The newest version wins.
    private const string Select = $"""
        SELECT DISTINCT ON (tenant_id, credential_id, scope) {Columns}
        FROM (SELECT {Columns} FROM {First} UNION ALL SELECT {Columns} FROM {Further}) c
        """;

    private const string One = "tenant_id = $1 AND credential_id = $2 AND scope = $3";
    private const string Order = "ORDER BY tenant_id, credential_id, scope, version DESC";

    private static readonly string SelectRevisions = $"""
        SELECT tenant_id, {DatabaseReads.RevisionOf("credential_id || ' ' || scope || ' ' || version")}
        FROM (SELECT {Columns} FROM {First} UNION ALL SELECT {Columns} FROM {Further}) c GROUP BY tenant_id
        """;

    private readonly FencedWrite _write = new(database);

    public Task<IReadOnlyDictionary<TenantId, long>> Revisions(CancellationToken cancellationToken) =>
        database.RevisionsAsync(SelectRevisions, cancellationToken);

    public async Task<Registry<ImmutableArray<Credential>>> Load(TenantId tenant, CancellationToken cancellationToken)
    {
        var rows = await database.AsSystemAsync(
            DatabaseReads.Sql(
                $"SELECT c.*, r.revision FROM ({Select} WHERE tenant_id = $1 {Order}) c JOIN ({SelectRevisions}) r USING (tenant_id)", tenant.Value),
            DatabaseReads.ListOf(row => (Credential: ReadOne(row), Revision: row.GetInt64(11))),
            cancellationToken);
        var byId = rows.Select(r => r.Credential).GroupBy(c => c.CredentialId, StringComparer.Ordinal);
        return new(
            tenant, rows.Select(r => r.Revision).FirstOrDefault(),
            byId.ToFrozenDictionary(g => g.Key, g => g.ToImmutableArray(), StringComparer.Ordinal));
    }

    public Task<IReadOnlyList<Credential>> All(CancellationToken cancellationToken) =>
        database.AsSystemAsync(DatabaseReads.Sql($"{Select} {Order}"), DatabaseReads.ListOf(ReadOne), cancellationToken);

    public Task<IReadOnlyList<Credential>> Find(TenantId tenant, string id, CancellationToken cancellationToken) => database.AsSystemAsync(
        DatabaseReads.Sql($"{Select} WHERE tenant_id = $1 AND credential_id = $2 {Order}", tenant.Value, id), DatabaseReads.ListOf(ReadOne),
        cancellationToken);

    public async Task<bool> Save(Credential credential, long replaces, AuditEntry audit)
    {
        List<object?> row =
        [
            credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.Name(credential.Scope), credential.Capability,
            WireNames<CredentialSource>.Name(credential.Source), credential.VaultMount, credential.VaultPath, credential.VaultField,
            credential.Version, credential.UpdatedAt.UtcDateTime, credential.UpdatedBy,
        ];
        if (replaces > 0) row.Add(replaces);
        return await Write(replaces > 0 ? Update(First) : Insert(First), row, audit)
            || await Write(replaces > 0 ? Update(Further) : Insert(Further), row, audit);
    }

    public async Task<bool> Remove(Credential credential, AuditEntry audit)
    {
        object?[] row = [credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.Name(credential.Scope), credential.Version];
        foreach (var table in new[] { First, Further })
        {
            if (!await Write($"DELETE FROM {table} WHERE {One} AND version = $4 RETURNING 1", row, audit)) continue;
            // Also delete any older version in the other table, which would otherwise become visible again.
            var other = table == First ? Further : First;
            await database.WriteAsync(CancellationToken.None, DatabaseReads.Sql($"DELETE FROM {other} WHERE {One} AND version < $4", row));
            return true;
        }

        return false;
    }

    // The primary table holds only one environment per credential ID.
    private static string Insert(string table) => $"""
        INSERT INTO {table} ({Columns}) SELECT $1, $2, $3, $4::text, $5, $6::text, $7::text, $8::text, $9, $10, $11
        WHERE NOT EXISTS (SELECT FROM {First} WHERE {One})
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private static string Update(string table) => $"""
        UPDATE {table} SET capability = $4::text, source = $5, vault_mount = $6::text, vault_path = $7::text, vault_field = $8::text, version = $9,
            updated_at = $10, updated_by = $11
        WHERE {One} AND version <= $12 RETURNING 1
        """;

    private Task<bool> Write(string fence, IReadOnlyList<object?> parameters, AuditEntry audit) =>
        _write.SaveAsync(audit.Tenant.Value, fence, parameters, [audit]);

    private static Credential ReadOne(NpgsqlDataReader reader) => new()
    {
        Tenant = new(reader.GetString(0)),
        CredentialId = reader.GetString(1),
        Scope = WireNames<TargetEnvironment>.Parse(reader.GetString(2)),
        Capability = reader.TextOrNull(3),
        Source = WireNames<CredentialSource>.Parse(reader.GetString(4)),
        VaultMount = reader.TextOrNull(5),
        VaultPath = reader.TextOrNull(6),
        VaultField = reader.TextOrNull(7),
        Version = reader.GetInt64(8),
        UpdatedAt = new(reader.GetDateTime(9)),
        UpdatedBy = reader.GetString(10),
    };
}
