using Cavra.Actors.Bench.Scenarios;
using Npgsql;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>Inserts completed runs by SQL, with the plan of a real change. Their tickets are <c>INC-1</c> and so on.</summary>
internal static class RunHistorySeeder
{
    private const string InsertSql = """
        WITH sample AS (SELECT tenant_id, scope_id, plan_digest FROM execution_sessions WHERE ticket_id = 'HISTORY-1' LIMIT 1), made AS (
            INSERT INTO execution_sessions (session_id, tenant_id, scope_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest,
                validation_mode, environment, environment_profile, sandbox_profile, requested_by, created_at, started_at, completed_at, updated_at,
                state, live, last_event_seq, head_hash, assignment_retry_count)
            SELECT 100000000 + n, tenant_id, scope_id, 'INC-' || n, 'command', 1, plan_digest, plan_digest, 'critical_only', 'dev', 'dev-flex',
                'dev-flex', 'person-' || n % 40, at, at, at, at, 'completed', false, 1, sha256(''), 0
            FROM sample, generate_series(1, $1) n, LATERAL (SELECT now() - ($1 - n) * interval '20 seconds' AS at) t
            ON CONFLICT DO NOTHING
            RETURNING session_id, tenant_id, created_at)
        INSERT INTO execution_steps (session_id, step_number, tenant_id, name, phase, sandbox_profile, blast_radius, approval_policy,
            command_payload, state, attempt, exit_code, execution_ms, started_at, completed_at)
        SELECT session_id, 1, tenant_id, 'touch done', 'main', 'dev-flex', 'low', 'none', '[]', 'succeeded', 1, 0, 10, created_at, created_at FROM made
        """;

    /// <summary>Adds runs until there are as many as the workspace's size.</summary>
    internal static async Task GrowAsync(FeatureWorkspace workspace, CancellationToken cancellationToken)
    {
        await workspace.RunAsync("sample run", "as_colleague cavra do --ticket HISTORY-1 --env dev -- touch done", cancellationToken);
        await using var database = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(workspace.Lab.Installation.Dev.Database));
        await using var insert = database.CreateCommand(InsertSql);
        insert.Parameters.Add(new() { Value = workspace.Size });
        insert.CommandTimeout = 300;
        await insert.ExecuteNonQueryAsync(cancellationToken);
        await using var analyze = database.CreateCommand("VACUUM ANALYZE execution_sessions, execution_steps");
        await analyze.ExecuteNonQueryAsync(cancellationToken);
    }
}
