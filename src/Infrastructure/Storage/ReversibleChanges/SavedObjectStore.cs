using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.ReversibleChanges;

/// <summary>Stores saved objects or SQL results, whose tables have the same columns.</summary>
internal sealed class SavedObjectStore(DatabaseExecutor database, string table) : ISqlResultStore
{
    internal const string ObjectsTable = "saved_objects";
    internal const string ResultsTable = "sql_results";

    /// <summary>Deletes up to $1 objects of runs that ended before $2. Such a run can no longer be undone.</summary>
    internal static string GetDeleteEndedSql(string table) => $"""
        DELETE FROM {table} WHERE ctid = ANY (ARRAY(
            SELECT o.ctid FROM {table} o
            WHERE NOT EXISTS (SELECT FROM execution_sessions s WHERE s.session_id = o.session_id AND (s.live OR s.completed_at >= $2)) LIMIT $1))
        """;

    // Serializes the saves of a run, so that concurrent requests cannot claim the same remaining space.
    private string LockRunSql => $"SELECT pg_advisory_xact_lock(hashtextextended('{table}', $1))";

    private string SaveSql => $"""
        WITH used AS (
            SELECT count(*) AS objects, coalesce(sum(octet_length(content)), 0) AS bytes
            FROM {table} WHERE session_id = $2 AND NOT (step_number = $3 AND position = $4)
        )
        INSERT INTO {table} AS o (tenant_id, session_id, step_number, position, worker_id, content)
        SELECT $1, $2, $3, $4, $5, $6 FROM used WHERE objects < $7 AND bytes + octet_length($6) <= $8
        ON CONFLICT (session_id, step_number, position) DO UPDATE SET content = excluded.content
            WHERE o.tenant_id = excluded.tenant_id AND o.worker_id = excluded.worker_id
        RETURNING position
        """;

    private string FindPreviousSql => $"""
        SELECT position, content FROM {table}
        WHERE tenant_id = $1 AND session_id = $2 AND step_number = $3 AND position < $4 ORDER BY position DESC LIMIT 1
        """;

    private string RemoveSql => $"DELETE FROM {table} WHERE tenant_id = $1 AND session_id = $2 AND step_number = $3 AND position = $4";

    public Task<bool> TrySaveAsync(SavedObjectId id, WorkerId worker, byte[] content) => database.ExecuteOnceAsync(
        DatabaseExecutor.CreateCommand(LockRunSql, id.Session.Value),
        DatabaseExecutor.CreateCommand(
            SaveSql, id.Tenant.Value, id.Session.Value, id.StepNumber, id.Position, worker.Value, content, SavedObject.MaxPerRun,
            SavedObject.MaxBytesPerRun),
        static (rows, token) => rows.ReadAsync(token));

    public Task<SavedObject?> FindPreviousAsync(SavedObjectId id, CancellationToken cancellationToken) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(FindPreviousSql, id.Tenant.Value, id.Session.Value, id.StepNumber, id.Position),
        static async (rows, token) => await rows.ReadAsync(token)
            ? new SavedObject(rows.GetInt64(0), await rows.GetFieldValueAsync<byte[]>(1, token))
            : null,
        cancellationToken);

    public Task RemoveAsync(SavedObjectId id, CancellationToken cancellationToken) => database.ExecuteBatchAsync(
        cancellationToken, DatabaseExecutor.CreateCommand(RemoveSql, id.Tenant.Value, id.Session.Value, id.StepNumber, id.Position));
}
