using Npgsql;

namespace Cavra.Actors.Storage.Demo;

/// <summary>
/// Deletes sample runs. Requires the database owner's connection, because Cavra servers are never allowed to delete events. Only
/// development instances have that connection.
/// </summary>
public static class MadeUpRuns
{
    private const string Remove = """
        CREATE TEMP TABLE gone ON COMMIT DROP AS SELECT session_id FROM execution_sessions WHERE tenant_id = $1 AND idempotency_key = $2
        """;

    private static readonly string[] Tables =
    [
        "execution_events", "host_history", "execution_steps", "agent_worker_assignments", "approval_tasks", "run_comments", "session_archives",
        "execution_sessions",
    ];

    /// <summary>Deletes the sample runs and their related data. Returns the number of runs deleted.</summary>
    /// <param name="mark">The idempotency key that all sample runs share.</param>
    /// <param name="trace">The trace ID of the sample audit log entries.</param>
    /// <param name="schedule">The name of the sample schedule.</param>
    /// <param name="emergencies">The ID prefix of the sample break-glass requests.</param>
    public static async Task<int> RemoveAsync(
        string owner, string tenant, string mark, string trace, string schedule, string emergencies, CancellationToken cancellationToken)
    {
        await using var connection = new NpgsqlConnection(owner);
        await connection.OpenAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await RunAsync(Remove, tenant, mark);
        var removed = 0;
        foreach (var table in Tables) removed = await RunAsync($"DELETE FROM {table} WHERE session_id IN (SELECT session_id FROM gone)");
        await RunAsync("DELETE FROM schedules WHERE tenant_id = $1 AND name = $2", tenant, schedule);
        await RunAsync("DELETE FROM break_glass WHERE tenant_id = $1 AND starts_with(break_glass_id, $2)", tenant, emergencies);
        await RunAsync("DELETE FROM audit_log WHERE tenant_id = $1 AND trace_id = $2", tenant, trace);
        await transaction.CommitAsync(cancellationToken);
        return removed;

        async Task<int> RunAsync(string sql, params string[] values)
        {
            await using var command = new NpgsqlCommand(sql, connection, transaction) { CommandTimeout = 60 };
            foreach (var value in values) command.Parameters.Add(new() { Value = value });
            return await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }
}
