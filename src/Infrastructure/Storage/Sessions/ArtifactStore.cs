using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Stores artifacts as rows of chunks, so that no server has to hold an entire file in memory.</summary>
internal sealed class ArtifactStore(DatabaseExecutor database, TimeProvider time) : IArtifactStore
{
    private const string SelectUsedBytesSql =
        "SELECT coalesce(sum(size) FILTER (WHERE session_id = $2), 0)::bigint, coalesce(sum(size), 0)::bigint FROM kept_files WHERE tenant_id = $1";

    // Serializes uploads per tenant, so that concurrent uploads cannot claim the same remaining quota.
    private const string LockTenantSql = "SELECT pg_advisory_xact_lock(hashtextextended('kept_files/' || $1, 0))";

    private const string StartUploadSql = """
        WITH used AS (
            SELECT coalesce(sum(size) FILTER (WHERE session_id = $2), 0) AS of_run, coalesce(sum(size), 0) AS of_all
            FROM kept_files WHERE tenant_id = $1 AND NOT (session_id = $2 AND sha256 = $3)
        )
        INSERT INTO kept_files AS f (tenant_id, session_id, sha256, size, worker_id, began_at)
        SELECT $1, $2, $3, $4, $5, $6 FROM used WHERE $4 <= $7 AND of_run + $4 <= $8 AND of_all + $4 <= $9
        ON CONFLICT (session_id, sha256) DO UPDATE SET worker_id = excluded.worker_id, began_at = excluded.began_at WHERE f.size = excluded.size
        RETURNING stored, is_whole
        """;

    // The final SELECT sees the row as it was before the UPDATE.
    private const string AppendChunkSql = """
        WITH next AS (
            UPDATE kept_files SET stored = stored + $5
            WHERE session_id = $1 AND sha256 = $2 AND worker_id = $3 AND stored = $4 AND stored + $5 <= size AND NOT is_whole RETURNING stored
        ), piece AS (
            INSERT INTO kept_file_pieces (session_id, sha256, at, content) SELECT $1, $2, $4, $6 FROM next
        )
        SELECT coalesce((SELECT stored FROM next), f.stored), f.is_whole
        FROM kept_files f WHERE f.session_id = $1 AND f.sha256 = $2 AND f.worker_id = $3
        """;

    private const string SelectChunkSql = """
        SELECT at, content FROM kept_file_pieces WHERE session_id = $1 AND sha256 = $2 AND at <= $3 ORDER BY at DESC LIMIT 1
        """;

    private const string MarkCompleteSql = "UPDATE kept_files SET is_whole = true WHERE session_id = $1 AND sha256 = $2 AND stored = size";

    private const string GiveUpFileSql = """
        UPDATE kept_files SET began_at = '-infinity' WHERE session_id = $1 AND sha256 = $2 AND worker_id = coalesce($3, worker_id) AND NOT is_whole
        """;

    // Longer than any worker keeps trying to upload a file.
    private static readonly TimeSpan IncompleteUploadLifetime = TimeSpan.FromDays(1);

    // Artifacts of runs under a retention hold never expire.
    private const string MarkExpiredSql = """
        UPDATE kept_files f SET is_whole = false, began_at = '-infinity' WHERE f.is_whole AND f.began_at < $1 AND NOT EXISTS (
            SELECT FROM retention_holds h JOIN execution_sessions s ON s.session_id = f.session_id
            WHERE h.tenant_id = f.tenant_id AND (h.kind, h.subject) IN (('run', s.session_id::text), ('ticket', s.ticket_id)))
        """;

    private const int ChunkDeleteBatchSize = 128;

    private static readonly string DeleteExpiredChunksSql = $"""
        DELETE FROM kept_file_pieces WHERE ctid = ANY (ARRAY(
            SELECT p.ctid FROM kept_files f JOIN kept_file_pieces p USING (session_id, sha256)
            WHERE NOT f.is_whole AND f.began_at < $1 LIMIT {ChunkDeleteBatchSize}))
        """;

    private const string DeleteExpiredFilesSql = """
        DELETE FROM kept_files f WHERE NOT f.is_whole AND f.began_at < $1
            AND NOT EXISTS (SELECT FROM kept_file_pieces p WHERE p.session_id = f.session_id AND p.sha256 = f.sha256)
        """;

    /// <summary>Deletes expired artifacts, artifacts whose run output has been removed, and abandoned uploads.</summary>
    /// <param name="lifetime">The maximum age of an artifact, or null to keep it as long as the run's output.</param>
    internal async Task<int> DeleteExpiredAsync(TimeSpan? lifetime, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (lifetime is { } maxAge)
            await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(MarkExpiredSql, (now - maxAge).UtcDateTime));
        return await DeleteUnfinishedAsync((now - IncompleteUploadLifetime).UtcDateTime, cancellationToken);
    }

    /// <summary>Deletes the uploads that began before the cutoff, and those that were given up.</summary>
    internal async Task<int> DeleteUnfinishedAsync(DateTime cutoff, CancellationToken cancellationToken)
    {
        while (await database.ExecuteBatchAsync(
            cancellationToken, DatabaseExecutor.CreateCommand(DeleteExpiredChunksSql, cutoff)) == ChunkDeleteBatchSize)
        {
            // Each batch is deleted in its own transaction.
        }

        return await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(DeleteExpiredFilesSql, cutoff));
    }

    public Task<(long OfRun, long OfAll)> GetUsedBytesAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectUsedBytesSql, tenant.Value, session.Value),
            async (rows, token) => await rows.ReadAsync(token) ? (rows.GetInt64(0), rows.GetInt64(1)) : default,
            cancellationToken);

    public Task<ArtifactUploadStatus?> StartUploadAsync(
        ArtifactId file, long size, WorkerId worker, ArtifactSizeLimits limits, CancellationToken cancellationToken) =>
        database.ExecuteOnceAsync(
            DatabaseExecutor.CreateCommand(LockTenantSql, file.Tenant.Value),
            DatabaseExecutor.CreateCommand(
                StartUploadSql, file.Tenant.Value, file.Session.Value, file.Sha256, size, worker.Value, time.GetUtcNow().UtcDateTime,
                limits.MaxFileBytes, limits.MaxSessionBytes, limits.MaxTenantBytes),
            ReadUploadStatusAsync);

    public Task<ArtifactUploadStatus?> AppendChunkAsync(
        SessionId session, string sha256, WorkerId worker, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(AppendChunkSql, session.Value, sha256, worker.Value, offset, (long)chunk.Length, chunk.ToArray()),
            ReadUploadStatusAsync,
            cancellationToken);

    public async Task<bool> CompleteUploadAsync(ArtifactId file, CancellationToken cancellationToken)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (long offset = 0; await LoadChunkAsync(file, offset, cancellationToken) is { Length: > 0 } chunk; offset += chunk.Length)
            digest.AppendData(chunk.Span);
        var digestMatches = Convert.ToHexStringLower(digest.GetHashAndReset()) == file.Sha256;
        if (digestMatches)
            return await database.ExecuteBatchAsync(
                cancellationToken, DatabaseExecutor.CreateCommand(MarkCompleteSql, file.Session.Value, file.Sha256)) > 0;
        await DiscardUploadAsync(file.Session, file.Sha256, worker: null, cancellationToken);
        return false;
    }

    public async Task DiscardUploadAsync(SessionId session, string sha256, WorkerId? worker, CancellationToken cancellationToken)
    {
        await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(GiveUpFileSql, session.Value, sha256, worker?.Value));
        await DeleteUnfinishedAsync(DateTime.UnixEpoch, cancellationToken);
    }

    public Task<long?> GetSizeAsync(ArtifactId file, CancellationToken cancellationToken) => database.QueryAsTenantAsync(
        file.Tenant,
        DatabaseExecutor.CreateCommand(
            "SELECT size FROM kept_files WHERE session_id = $1 AND sha256 = $2 AND tenant_id = $3 AND is_whole",
            file.Session.Value, file.Sha256, file.Tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt64(0) : (long?)null,
        cancellationToken);

    public Task<ReadOnlyMemory<byte>> ReadChunkAsync(ArtifactId file, long offset, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
        file.Tenant,
        DatabaseExecutor.CreateCommand(SelectChunkSql, file.Session.Value, file.Sha256, offset),
        (rows, token) => ReadChunkFromOffsetAsync(rows, offset, token),
        cancellationToken);

    private Task<ReadOnlyMemory<byte>> LoadChunkAsync(ArtifactId file, long offset, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectChunkSql, file.Session.Value, file.Sha256, offset),
        (rows, token) => ReadChunkFromOffsetAsync(rows, offset, token),
        cancellationToken);

    private static async Task<ReadOnlyMemory<byte>> ReadChunkFromOffsetAsync(NpgsqlDataReader rows, long offset, CancellationToken cancellationToken)
    {
        if (!await rows.ReadAsync(cancellationToken)) return default;
        var (chunkStart, content) = (rows.GetInt64(0), (byte[])rows.GetValue(1));
        return offset - chunkStart < content.Length ? content.AsMemory((int)(offset - chunkStart)) : default;
    }

    private static async Task<ArtifactUploadStatus?> ReadUploadStatusAsync(NpgsqlDataReader rows, CancellationToken cancellationToken) =>
        await rows.ReadAsync(cancellationToken) ? new ArtifactUploadStatus(rows.GetInt64(0), rows.GetBoolean(1)) : null;
}
