using System.Data;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Copying;
using Npgsql;

namespace Cavra.Actors.Storage.Inputs;

/// <summary>Stores input files and folders in PostgreSQL, encrypted. Identical content is stored once per tenant.</summary>
internal sealed class InputFileStore(DatabaseExecutor database, StoredFileCipher cipher, TimeProvider time) : IInputFileStore
{
    /// <summary>The maximum total size of a tenant's input files, in bytes.</summary>
    internal const long MaxTenantBytes = 2L << 30;

    private const string InsertSql = """
        INSERT INTO input_files (tenant_id, sha256, size, content, used_at, header)
        SELECT $1, $2, $3, $4, $5, $7
        WHERE $3 + (SELECT coalesce(sum(size), 0) FROM input_files WHERE tenant_id = $1 AND sha256 <> $2 AND parts IS NULL) <= $6
        ON CONFLICT (tenant_id, sha256) DO UPDATE SET used_at = excluded.used_at, header = excluded.header, content = excluded.content
        RETURNING 1
        """;

    private const string InsertPartListSql = """
        INSERT INTO input_files (tenant_id, sha256, size, content, used_at, parts)
        VALUES ($1, $2, $3, convert_to(array_to_string($5::text[], chr(10)), 'UTF8'), $4, $5)
        ON CONFLICT (tenant_id, sha256) DO UPDATE SET used_at = excluded.used_at
        RETURNING 1
        """;

    private const string SelectPartListSql = "SELECT coalesce(parts, '{}') FROM input_files WHERE tenant_id = $1 AND sha256 = $2";

    // A file without parts is its own only part.
    private const string SelectPartsSql = """
        SELECT listed.sha256, part.size FROM input_files whole
        CROSS JOIN unnest(coalesce(whole.parts, ARRAY[whole.sha256])) WITH ORDINALITY listed (sha256, ordinal)
        LEFT JOIN input_files part ON part.tenant_id = $1 AND part.sha256 = listed.sha256 COLLATE "C"
        WHERE whole.tenant_id = $1 AND whole.sha256 = $2 ORDER BY listed.ordinal
        """;

    private const string SelectChunkSql = """
        SELECT substr(header, $3, $4), substr(content, $5, $6) FROM input_files WHERE tenant_id = $1 AND sha256 = $2
        """;

    public Task SavePartListAsync(TenantId tenant, string sha256, long size, IReadOnlyList<string> parts, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(InsertPartListSql, tenant.Value, sha256, size, time.GetUtcNow().UtcDateTime, parts.ToArray()),
            async (rows, token) => await rows.ReadAsync(token), cancellationToken);

    public Task<string[]> ListPartsAsync(TenantId tenant, string sha256, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectPartListSql, tenant.Value, sha256),
            async (rows, token) => await rows.ReadAsync(token) ? await rows.GetFieldValueAsync<string[]>(0, token) : [], cancellationToken);

    public async Task<bool> TrySaveAsync(TenantId tenant, string sha256, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var (header, encrypted) = await cipher.EncryptAsync(StoredFileCipher.GetInputAddress(tenant, sha256, 0), content);
        return await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                InsertSql, tenant.Value, sha256, (long)content.Length, encrypted, time.GetUtcNow().UtcDateTime, MaxTenantBytes, header),
            async (rows, token) => await rows.ReadAsync(token), cancellationToken);
    }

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

    public async Task<byte[]?> LoadContentAsync(TenantId tenant, string sha256, CancellationToken cancellationToken)
    {
        if (await ListPartSizesAsync(tenant, sha256, cancellationToken) is not [{ Size: { } size } only] || only.Sha256 != sha256)
            return null;
        var content = new byte[size];
        for (var index = 0; index < FileCopy.CountChunks(size); index++)
        {
            if (await LoadPartChunkAsync(tenant, sha256, index, cancellationToken) is not { } chunk)
                return null;
            chunk.CopyTo(content, index * FileCopy.ChunkBytes);
            ChunkBufferPool.Return(chunk);
        }

        return content;
    }

    public async Task<byte[]?> LoadChunkAsync(TenantId tenant, string sha256, int number, CancellationToken cancellationToken)
    {
        var index = number - 1;
        foreach (var part in await ListPartSizesAsync(tenant, sha256, cancellationToken))
        {
            if (index < 0 || part.Size is not { } size)
                return null;
            var count = FileCopy.CountChunks(size);
            if (index < count)
                return await LoadPartChunkAsync(tenant, part.Sha256, index, cancellationToken);
            index -= count;
        }

        return null;
    }

    private static async Task<(byte[]? Header, byte[] Content)?> ReadChunkAsync(NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        if (!await rows.ReadAsync(cancellationToken))
            return null;
        var header = await rows.IsDBNullAsync(0, cancellationToken) ? null : await rows.GetFieldValueAsync<byte[]>(0, cancellationToken);
        await using var stream = await rows.GetStreamAsync(1, cancellationToken);
        var content = ChunkBufferPool.Rent((int)stream.Length);
        await stream.ReadExactlyAsync(content, cancellationToken);
        return (header, content);
    }

    private Task<IReadOnlyList<Part>> ListPartSizesAsync(TenantId tenant, string sha256, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectPartsSql, tenant.Value, sha256),
            DatabaseExecutor.CreateListReader(row => new Part(row.GetString(0), row.IsDBNull(1) ? null : row.GetInt64(1))),
            cancellationToken);

    private async Task<byte[]?> LoadPartChunkAsync(TenantId tenant, string part, int index, CancellationToken cancellationToken)
    {
        var offset = index * FileCopy.ChunkBytes;
        var headerOffset = index * IChunkCipher.HeaderBytes;
        var command = DatabaseExecutor.CreateCommand(
            SelectChunkSql, tenant.Value, part, headerOffset + 1, IChunkCipher.HeaderBytes, offset + 1, FileCopy.ChunkBytes);
        if (await database.QueryAsSystemAsync(command, ReadChunkAsync, CommandBehavior.SequentialAccess, cancellationToken) is not { } chunk)
            return null;
        await cipher.DecryptAsync(StoredFileCipher.GetInputAddress(tenant, part, offset), chunk.Header, chunk.Content);
        return chunk.Content;
    }

    /// <param name="Size">Null if the part is missing.</param>
    private sealed record Part(string Sha256, long? Size);
}
