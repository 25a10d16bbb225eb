using Npgsql;

namespace Cavra.Actors.Storage.Demo;

/// <summary>
/// Deletes sample runs. Requires the database owner's connection, because Cavra servers are never allowed to delete events. Only
/// development instances have that connection.
/// </summary>
public static class SampleSessionCleaner
{
    private const string CollectSessionsSql = """
        CREATE TEMP TABLE gone ON COMMIT DROP AS SELECT session_id FROM execution_sessions WHERE tenant_id = $1 AND idempotency_key = $2
        """;

    private static readonly string[] Tables =
    [
        "execution_events", "host_history", "execution_steps", "agent_worker_assignments", "approval_tasks", "run_comments", "session_archives",
        "execution_sessions",
    ];

    /// <summary>Deletes the sample runs and their related data. Returns the number of runs deleted.</summary>
    /// <param name="idempotencyKey">The idempotency key that all sample runs share.</param>
    /// <param name="traceId">The trace ID of the sample audit log entries.</param>
    /// <param name="scheduleName">The name of the sample schedule.</param>
    /// <param name="breakGlassIdPrefix">The ID prefix of the sample break-glass requests.</param>
    public static async Task<int> DeleteSampleDataAsync(
        string ownerConnectionString, string tenant, string idempotencyKey, string traceId, string scheduleName, string breakGlassIdPrefix,
        CancellationToken cancellationToken)
    {
        await using var connection = new NpgsqlConnection(ownerConnectionString);
        await connection.OpenAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await ExecuteSqlAsync(CollectSessionsSql, tenant, idempotencyKey);
        var removed = 0;
        foreach (var table in Tables) removed = await ExecuteSqlAsync($"DELETE FROM {table} WHERE session_id IN (SELECT session_id FROM gone)");
        await ExecuteSqlAsync("DELETE FROM schedules WHERE tenant_id = $1 AND name = $2", tenant, scheduleName);
        await ExecuteSqlAsync("DELETE FROM break_glass WHERE tenant_id = $1 AND starts_with(break_glass_id, $2)", tenant, breakGlassIdPrefix);
        await ExecuteSqlAsync("DELETE FROM audit_log WHERE tenant_id = $1 AND trace_id = $2", tenant, traceId);
        await transaction.CommitAsync(cancellationToken);
        return removed;

        async Task<int> ExecuteSqlAsync(string sql, params string[] values)
        {
            await using var command = new NpgsqlCommand(sql, connection, transaction) { CommandTimeout = 60 };
            foreach (var value in values) command.Parameters.Add(new() { Value = value });
            return await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }
}
