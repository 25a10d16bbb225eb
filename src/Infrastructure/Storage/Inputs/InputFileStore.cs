using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Inputs;

/// <summary>Stores input files in PostgreSQL. Identical content is stored once per tenant.</summary>
internal sealed class InputFileStore(DatabaseExecutor database, TimeProvider time) : IInputFileStore
{
    /// <summary>The maximum total size of a tenant's input files, in bytes.</summary>
    internal const long MaxTenantBytes = 2L << 30;

    private const string InsertSql = """
        INSERT INTO input_files (tenant_id, sha256, size, content, used_at)
        SELECT $1, $2, $3, $4, $5
        WHERE $3 + (SELECT coalesce(sum(size), 0) FROM input_files WHERE tenant_id = $1 AND sha256 <> $2 AND parts IS NULL) <= $6
        ON CONFLICT (tenant_id, sha256) DO UPDATE SET used_at = excluded.used_at
        RETURNING 1
        """;

    private const string InsertPartListSql = """
        INSERT INTO input_files (tenant_id, sha256, size, content, used_at, parts)
        VALUES ($1, $2, $3, convert_to(array_to_string($5::text[], chr(10)), 'UTF8'), $4, $5)
        ON CONFLICT (tenant_id, sha256) DO UPDATE SET used_at = excluded.used_at
        RETURNING 1
        """;

    private const string SelectPartSql = """
        SELECT content FROM input_files WHERE tenant_id = $1 AND sha256 = $3
        AND EXISTS (SELECT FROM input_files whole WHERE whole.tenant_id = $1 AND whole.sha256 = ANY ($2) AND $3 = ANY (whole.parts))
        """;

    public Task SavePartListAsync(TenantId tenant, string sha256, long size, IReadOnlyList<string> parts, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(InsertPartListSql, tenant.Value, sha256, size, time.GetUtcNow().UtcDateTime, parts.ToArray()),
            async (rows, token) => await rows.ReadAsync(token), cancellationToken);

    public Task<byte[]?> LoadPartAsync(TenantId tenant, IReadOnlyCollection<string> files, string part, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectPartSql, tenant.Value, files.ToArray(), part),
            async (rows, token) => await rows.ReadAsync(token) ? (byte[])rows.GetValue(0) : null, cancellationToken);

    public Task<bool> TrySaveAsync(TenantId tenant, string sha256, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                InsertSql, tenant.Value, sha256, (long)content.Length, content.ToArray(), time.GetUtcNow().UtcDateTime, MaxTenantBytes),
            async (rows, token) => await rows.ReadAsync(token), cancellationToken);

    public async Task<IReadOnlyDictionary<string, long>> RetainAndGetSizesAsync(
        TenantId tenant,
        IReadOnlyCollection<string> digests,
        CancellationToken cancellationToken
    ) =>
        await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                "UPDATE input_files SET used_at = $3 WHERE tenant_id = $1 AND sha256 = ANY ($2) RETURNING sha256, size",
                tenant.Value, digests.ToArray(), time.GetUtcNow().UtcDateTime),
            async (rows, token) =>
            {
                var sizes = new Dictionary<string, long>(StringComparer.Ordinal);
                while (await rows.ReadAsync(token)) sizes[rows.GetString(0)] = rows.GetInt64(1);
                return sizes;
            }, cancellationToken);

    public Task<byte[]?> LoadContentAsync(TenantId tenant, string sha256, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT content FROM input_files WHERE tenant_id = $1 AND sha256 = $2", tenant.Value, sha256),
            async (rows, token) => await rows.ReadAsync(token) ? (byte[])rows.GetValue(0) : null, cancellationToken);
}
