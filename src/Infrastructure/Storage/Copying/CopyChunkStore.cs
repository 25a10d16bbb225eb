using System.Data;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Copying;

internal sealed class CopyChunkStore(DatabaseExecutor database, TimeProvider time) : ICopyChunkStore
{
    private const int DeleteBatchSize = 32;
    private const string Unexpired = "tenant_id = $1 AND owner = $2 AND copy_id = $3 AND expires_at > $4";

    // Without a lock, chunks are stored in parallel, and can exceed the limit by one for each connection.
    private const string SaveSql = """
        INSERT INTO copy_chunks (tenant_id, owner, copy_id, expires_at, number, header, content)
        SELECT $1, $2, $3, $4 + $5, $6, $7, $8 WHERE (SELECT count(*) FROM copy_chunks WHERE tenant_id = $1) < $9
        ON CONFLICT (tenant_id, owner, copy_id, number)
            DO UPDATE SET expires_at = excluded.expires_at, header = excluded.header, content = excluded.content
        """;

    private const string FindSql = $"SELECT header, content FROM copy_chunks WHERE {Unexpired} AND number = $5";
    private const string SizeSql = $"SELECT coalesce(sum(octet_length(content)), 0) FROM copy_chunks WHERE {Unexpired} AND number <= $5";
    private const string ExpireSql = $"UPDATE copy_chunks SET expires_at = '-infinity' WHERE {Unexpired}";
    private const string RetainSql = $"UPDATE copy_chunks SET expires_at = greatest(expires_at, $5) WHERE {Unexpired}";
    private const string DeleteSql = "DELETE FROM copy_chunks WHERE ctid = ANY (ARRAY(SELECT ctid FROM copy_chunks WHERE expires_at <= $1 LIMIT $2))";

    public async Task<bool> TrySaveAsync(
        StoredCopyId id, int number, byte[] header, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        if (await TryInsertAsync())
            return true;
        await DeleteExpiredAsync(cancellationToken);
        return await TryInsertAsync();

        async Task<bool> TryInsertAsync()
        {
            var command = CreateCommand(SaveSql, id, ICopyChunkStore.Lifetime, number, header, content, ICopyChunkStore.MaxChunksPerTenant);
            return await database.ExecuteBatchAsync(cancellationToken, command) > 0;
        }
    }

    public Task<(byte[] Header, byte[] Content)?> FindAsync(StoredCopyId id, int number, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(CreateCommand(FindSql, id, number), ReadChunkAsync, CommandBehavior.SequentialAccess, cancellationToken);

    public Task<long> GetSizeAsync(StoredCopyId id, int lastNumber, CancellationToken cancellationToken) => database.QueryAsSystemAsync(
        CreateCommand(SizeSql, id, lastNumber), static async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt64(0) : 0, cancellationToken);

    public Task RetainAsync(StoredCopyId id, DateTimeOffset neededAt, CancellationToken cancellationToken) =>
        database.ExecuteBatchAsync(cancellationToken, CreateCommand(RetainSql, id, (neededAt + ICopyChunkStore.Lifetime).UtcDateTime));

    public async Task<bool> TryExpireAsync(StoredCopyId id, CancellationToken cancellationToken)
    {
        var chunks = await database.ExecuteBatchAsync(cancellationToken, CreateCommand(ExpireSql, id));
        if (chunks == 0) return false;
        // The caller does not wait for the deletion of a large file. If that fails, the periodic cleanup repeats it.
        var deletion = DeleteExpiredAsync(CancellationToken.None);
        if (chunks <= DeleteBatchSize) await deletion;
        return true;
    }

    /// <summary>Returns the number of chunks deleted.</summary>
    internal async Task<int> DeleteExpiredAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var total = 0;
        int deleted;
        do
        {
            deleted = await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(DeleteSql, now, DeleteBatchSize));
            total += deleted;
        }
        while (deleted == DeleteBatchSize);
        await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand("SELECT shrink_copy_chunks()"));
        return total;
    }

    private static async Task<(byte[] Header, byte[] Content)?> ReadChunkAsync(NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        if (!await rows.ReadAsync(cancellationToken))
            return null;
        var header = await rows.GetFieldValueAsync<byte[]>(0, cancellationToken);
        await using var stream = await rows.GetStreamAsync(1, cancellationToken);
        var content = ChunkBufferPool.Rent((int)stream.Length);
        await stream.ReadExactlyAsync(content, cancellationToken);
        return (header, content);
    }

    private NpgsqlBatchCommand CreateCommand(string sql, StoredCopyId id, params object[] rest) =>
        DatabaseExecutor.CreateCommand(sql, [id.Tenant.Value, id.Owner, id.Name, time.GetUtcNow().UtcDateTime, .. rest]);
}
