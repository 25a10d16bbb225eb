using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Copying;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Stores artifacts as rows of encrypted chunks, so that no server has to hold an entire file in memory.</summary>
internal sealed class ArtifactStore(DatabaseExecutor database, StoredFileCipher cipher, TimeProvider time) : IArtifactStore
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
            INSERT INTO kept_file_pieces (session_id, sha256, at, content, header) SELECT $1, $2, $4, $6, $7 FROM next
        )
        SELECT coalesce((SELECT stored FROM next), f.stored), f.is_whole
        FROM kept_files f WHERE f.session_id = $1 AND f.sha256 = $2 AND f.worker_id = $3
        """;

    private const string SelectChunkSql = """
        SELECT at, content, header FROM kept_file_pieces WHERE session_id = $1 AND sha256 = $2 AND at <= $3 ORDER BY at DESC LIMIT 1
        """;

    private const string SelectTenantSql = "SELECT tenant_id FROM kept_files WHERE session_id = $1 AND sha256 = $2";

    private const string MarkCompleteSql = "UPDATE kept_files SET is_whole = true WHERE session_id = $1 AND sha256 = $2 AND stored = size";

    private const string GiveUpFileSql = """
        UPDATE kept_files SET began_at = '-infinity' WHERE session_id = $1 AND sha256 = $2 AND worker_id = coalesce($3, worker_id) AND NOT is_whole
        """;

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

    public async Task<ArtifactUploadStatus?> AppendChunkAsync(
        SessionId session, string sha256, WorkerId worker, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancellationToken)
    {
        var tenant = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectTenantSql, session.Value, sha256),
            static async (rows, token) => await rows.ReadAsync(token) ? rows.GetString(0) : null,
            cancellationToken);
        if (tenant is null) return null;
        var (header, content) = await cipher.EncryptAsync(StoredFileCipher.GetArtifactAddress(new(new(tenant), session, sha256), offset), chunk);
        return await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(AppendChunkSql, session.Value, sha256, worker.Value, offset, (long)chunk.Length, content, header),
            ReadUploadStatusAsync,
            cancellationToken);
    }

    public async Task<bool> CompleteUploadAsync(ArtifactId file, CancellationToken cancellationToken)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (long offset = 0; await ReadChunkAsync(file, offset, cancellationToken) is { Length: > 0 } chunk; offset += chunk.Length)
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
        await new ArtifactCleaner(database, time).DeleteUnfinishedAsync(DateTime.UnixEpoch, cancellationToken);
    }

    public Task<long?> GetSizeAsync(ArtifactId file, CancellationToken cancellationToken) => database.QueryAsTenantAsync(
        file.Tenant,
        DatabaseExecutor.CreateCommand(
            "SELECT size FROM kept_files WHERE session_id = $1 AND sha256 = $2 AND tenant_id = $3 AND is_whole",
            file.Session.Value, file.Sha256, file.Tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt64(0) : (long?)null,
        cancellationToken);

    public async Task<ReadOnlyMemory<byte>> ReadChunkAsync(ArtifactId file, long offset, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectChunkSql, file.Session.Value, file.Sha256, offset);
        var piece = await database.QueryAsTenantAsync(file.Tenant, command, ReadPieceAsync, cancellationToken);
        if (piece is null || offset - piece.Start >= piece.Content.Length) return default;
        await cipher.DecryptAsync(StoredFileCipher.GetArtifactAddress(file, piece.Start), piece.Header, piece.Content);
        return piece.Content.AsMemory((int)(offset - piece.Start));
    }

    private static async Task<Piece?> ReadPieceAsync(NpgsqlDataReader rows, CancellationToken cancellationToken) =>
        await rows.ReadAsync(cancellationToken) ? new Piece(rows.GetInt64(0), (byte[])rows.GetValue(1), rows.GetValue(2) as byte[]) : null;

    private static async Task<ArtifactUploadStatus?> ReadUploadStatusAsync(NpgsqlDataReader rows, CancellationToken cancellationToken) =>
        await rows.ReadAsync(cancellationToken) ? new ArtifactUploadStatus(rows.GetInt64(0), rows.GetBoolean(1)) : null;

    private sealed record Piece(long Start, byte[] Content, byte[]? Header);
}
