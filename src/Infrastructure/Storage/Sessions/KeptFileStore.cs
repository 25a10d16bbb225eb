using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Stores artifacts as rows of chunks, so that no server has to hold an entire file in memory.</summary>
internal sealed class KeptFileStore(DatabaseReads database, TimeProvider time) : IKeptFileStore
{
    private const string SelectUsed =
        "SELECT coalesce(sum(size) FILTER (WHERE session_id = $2), 0)::bigint, coalesce(sum(size), 0)::bigint FROM kept_files WHERE tenant_id = $1";

    // Serializes uploads per tenant, so that concurrent uploads cannot claim the same remaining quota.
    private const string LockTenant = "SELECT pg_advisory_xact_lock(hashtextextended('kept_files/' || $1, 0))";

    private const string Announce = """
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
    private const string Append = """
        WITH next AS (
            UPDATE kept_files SET stored = stored + $5
            WHERE session_id = $1 AND sha256 = $2 AND worker_id = $3 AND stored = $4 AND stored + $5 <= size AND NOT is_whole RETURNING stored
        ), piece AS (
            INSERT INTO kept_file_pieces (session_id, sha256, at, content) SELECT $1, $2, $4, $6 FROM next
        )
        SELECT coalesce((SELECT stored FROM next), f.stored), f.is_whole
        FROM kept_files f WHERE f.session_id = $1 AND f.sha256 = $2 AND f.worker_id = $3
        """;

    private const string SelectPiece = """
        SELECT at, content FROM kept_file_pieces WHERE session_id = $1 AND sha256 = $2 AND at <= $3 ORDER BY at DESC LIMIT 1
        """;

    private const string Complete = "UPDATE kept_files SET is_whole = true WHERE session_id = $1 AND sha256 = $2 AND stored = size";
    private const string DeleteOne = "DELETE FROM kept_files WHERE session_id = $1 AND sha256 = $2 AND NOT is_whole";

    private static readonly string DeletePiecesOfOne = $"""
        DELETE FROM kept_file_pieces WHERE session_id = $1 AND sha256 = $2 AND at = ANY (ARRAY(
            SELECT at FROM kept_file_pieces WHERE session_id = $1 AND sha256 = $2 LIMIT {PiecesAtOnce}))
        """;

    // Longer than any worker keeps trying to upload a file.
    private static readonly TimeSpan UnfinishedLifetime = TimeSpan.FromDays(1);

    // Artifacts of runs under a retention hold never expire.
    private const string GiveUpOld = """
        UPDATE kept_files f SET is_whole = false, began_at = '-infinity' WHERE f.is_whole AND f.began_at < $1 AND NOT EXISTS (
            SELECT FROM retention_holds h JOIN execution_sessions s ON s.session_id = f.session_id
            WHERE h.tenant_id = f.tenant_id AND (h.kind, h.subject) IN (('run', s.session_id::text), ('ticket', s.ticket_id)))
        """;

    private const int PiecesAtOnce = 128;

    private static readonly string DeletePieces = $"""
        DELETE FROM kept_file_pieces WHERE ctid = ANY (ARRAY(
            SELECT p.ctid FROM kept_files f JOIN kept_file_pieces p USING (session_id, sha256)
            WHERE NOT f.is_whole AND f.began_at < $1 LIMIT {PiecesAtOnce}))
        """;

    private const string DeleteFiles = """
        DELETE FROM kept_files f WHERE NOT f.is_whole AND f.began_at < $1
            AND NOT EXISTS (SELECT FROM kept_file_pieces p WHERE p.session_id = f.session_id AND p.sha256 = f.sha256)
        """;

    /// <summary>Deletes expired artifacts, artifacts whose run output has been removed, and abandoned uploads.</summary>
    /// <param name="lifetime">The maximum age of an artifact, or null to keep it as long as the run's output.</param>
    internal async Task<int> SweepAsync(TimeSpan? lifetime, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (lifetime is { } longest)
            await database.WriteAsync(cancellationToken, DatabaseReads.Sql(GiveUpOld, (now - longest).UtcDateTime));
        var before = (now - UnfinishedLifetime).UtcDateTime;
        while (await database.WriteAsync(cancellationToken, DatabaseReads.Sql(DeletePieces, before)) == PiecesAtOnce)
        {
            // Each batch is deleted in its own transaction.
        }

        return await database.WriteAsync(cancellationToken, DatabaseReads.Sql(DeleteFiles, before));
    }

    public Task<(long OfRun, long OfAll)> Used(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        database.AsSystemAsync(
            DatabaseReads.Sql(SelectUsed, tenant.Value, session.Value),
            async (rows, token) => await rows.ReadAsync(token) ? (rows.GetInt64(0), rows.GetInt64(1)) : default,
            cancellationToken);

    public Task<KeptFileStand?> Begin(KeptFileId file, long size, WorkerId worker, KeptFileLimits limits, CancellationToken cancellationToken) =>
        database.OnceAsync(
            DatabaseReads.Sql(LockTenant, file.Tenant.Value),
            DatabaseReads.Sql(
                Announce, file.Tenant.Value, file.Session.Value, file.Sha256, size, worker.Value, time.GetUtcNow().UtcDateTime,
                limits.File, limits.Run, limits.All),
            ReadStand);

    public Task<KeptFileStand?> Add(
        SessionId session, string sha256, WorkerId worker, long offset, ReadOnlyMemory<byte> piece, CancellationToken cancellationToken) =>
        database.AsSystemAsync(
            DatabaseReads.Sql(Append, session.Value, sha256, worker.Value, offset, (long)piece.Length, piece.ToArray()),
            ReadStand,
            cancellationToken);

    public async Task<bool> Finish(KeptFileId file, CancellationToken cancellationToken)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (long at = 0; await Piece(file, at, cancellationToken) is { Length: > 0 } piece; at += piece.Length) digest.AppendData(piece.Span);
        var isRight = Convert.ToHexStringLower(digest.GetHashAndReset()) == file.Sha256;
        if (isRight)
            return await database.WriteAsync(cancellationToken, DatabaseReads.Sql(Complete, file.Session.Value, file.Sha256)) > 0;
        while (await database.WriteAsync(cancellationToken, DatabaseReads.Sql(DeletePiecesOfOne, file.Session.Value, file.Sha256)) == PiecesAtOnce)
        {
            // Each batch is deleted in its own transaction.
        }

        await database.WriteAsync(cancellationToken, DatabaseReads.Sql(DeleteOne, file.Session.Value, file.Sha256));
        return false;
    }

    public Task<long?> Size(KeptFileId file, CancellationToken cancellationToken) => database.AsTenantAsync(
        file.Tenant,
        DatabaseReads.Sql(
            "SELECT size FROM kept_files WHERE session_id = $1 AND sha256 = $2 AND tenant_id = $3 AND is_whole",
            file.Session.Value, file.Sha256, file.Tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt64(0) : (long?)null,
        cancellationToken);

    public Task<ReadOnlyMemory<byte>> Read(KeptFileId file, long offset, CancellationToken cancellationToken) => database.AsTenantAsync(
        file.Tenant,
        DatabaseReads.Sql(SelectPiece, file.Session.Value, file.Sha256, offset),
        (rows, token) => ReadFrom(rows, offset, token),
        cancellationToken);

    private Task<ReadOnlyMemory<byte>> Piece(KeptFileId file, long offset, CancellationToken cancellationToken) => database.AsSystemAsync(
        DatabaseReads.Sql(SelectPiece, file.Session.Value, file.Sha256, offset),
        (rows, token) => ReadFrom(rows, offset, token),
        cancellationToken);

    private static async Task<ReadOnlyMemory<byte>> ReadFrom(NpgsqlDataReader rows, long offset, CancellationToken cancellationToken)
    {
        if (!await rows.ReadAsync(cancellationToken)) return default;
        var (at, content) = (rows.GetInt64(0), (byte[])rows.GetValue(1));
        return offset - at < content.Length ? content.AsMemory((int)(offset - at)) : default;
    }

    private static async Task<KeptFileStand?> ReadStand(NpgsqlDataReader rows, CancellationToken cancellationToken) =>
        await rows.ReadAsync(cancellationToken) ? new KeptFileStand(rows.GetInt64(0), rows.GetBoolean(1)) : null;
}
