using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Deletes artifacts that have expired or were never finished.</summary>
internal sealed class ArtifactCleaner(DatabaseExecutor database, TimeProvider time)
{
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
}
