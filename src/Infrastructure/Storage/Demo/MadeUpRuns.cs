using Npgsql;

namespace Cavra.Actors.Storage.Demo;

/// <summary>
/// Removes made-up runs, as the database's owner: hosts themselves may never remove an event. Only a development installation has the owner's
/// connection at hand.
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

    /// <summary>Removes them; answers how many there were.</summary>
    /// <param name="owner">The owner's connection.</param>
    /// <param name="mark">The idempotency key that all of them have.</param>
    /// <param name="schedule">The schedule that goes with them.</param>
    /// <param name="emergencies">What the ids of the break-glasses begin with that go too.</param>
    /// <param name="trace">The trace of their rows in the audit log.</param>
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
