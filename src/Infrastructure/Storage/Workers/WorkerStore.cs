using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Npgsql;

namespace Cavra.Actors.Storage.Workers;

/// <summary>Stores registered workers as versioned rows with optimistic concurrency.</summary>
internal sealed class WorkerStore(DatabaseExecutor database) : IWorkerStore
{
    private const string SelectSql = """
        SELECT worker_id, version, registration, certificate_key, tenants, in_process, state, reason, registered, registered_at, updated_at,
            last_bad_at, presented_key, drain_kept
        FROM agent_workers
        """;

    private const string InsertSql = """
        INSERT INTO agent_workers (worker_id, version, registration, certificate_key, tenants, in_process, state, reason, registered, registered_at,
            updated_at, last_bad_at, presented_key, drain_kept)
        VALUES ($1, $2, $3::json, $4, $5, $6, $7, $8::text, $9, $10, $11, $12::timestamptz, $13::text, $14)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE agent_workers SET version = $2, registration = $3::json, certificate_key = $4, tenants = $5, in_process = $6, state = $7, reason = $8::text,
            registered = $9, registered_at = $10, updated_at = $11, last_bad_at = $12::timestamptz, presented_key = $13::text, drain_kept = $14
        WHERE worker_id = $1 AND version = $2 - 1
        RETURNING 1
        """;

    private const string SelectOpenAssignmentsSql = """
        SELECT assignment_id, session_id, tenant_id FROM agent_worker_assignments
        WHERE worker_id = $1 AND status IN ('assigned', 'acked', 'active') ORDER BY session_id
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<WorkerRecord?> LoadWorkerAsync(WorkerId id)
        => (await database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand($"{SelectSql} WHERE worker_id = $1", id.Value),
            DatabaseExecutor.CreateListReader(ReadWorker))).SingleOrDefault();

    public async Task<IReadOnlyList<WorkerRecord>> ListWorkersAsync() =>
        await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand($"{SelectSql} ORDER BY worker_id"), DatabaseExecutor.CreateListReader(ReadWorker));

    public async Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id)
        => await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectOpenAssignmentsSql, id.Value),
            DatabaseExecutor.CreateListReader(r => new OpenAssignment(new(r.GetString(0)), new(r.GetInt64(1)), new(r.GetString(2)))));

    public ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit)
    {
        var registration = record.Registration;
        // A worker does not belong to a single tenant, so take the tenant from the audit entries.
        return _write.ExecuteWriteAsync(
            audit.Count > 0 ? audit[0].Tenant.Value : "", record.Version == 1 ? InsertSql : UpdateSql,
            [
                record.WorkerId.Value, record.Version, JsonSerializer.Serialize(registration, WireJson.Options), registration.CertificateKey,
                registration.Tenants.Select(t => t.Value).ToArray(), registration.InProcess, WireNames<WorkerState>.GetName(record.State),
                record.Reason,
                record.Registered, record.RegisteredAt.UtcDateTime, record.UpdatedAt.UtcDateTime, record.LastUnhealthyAt?.UtcDateTime,
                registration.PresentedKey, record.IsDrainKept,
            ],
            audit);
    }

    // The certificate key, tenants and in-process flag are set by the server and excluded from the wire JSON, so they have their own
    // columns.
    private static WorkerRecord ReadWorker(NpgsqlDataReader row) => new()
    {
        WorkerId = new(row.GetString(0)),
        Version = row.GetInt64(1),
        Registration = JsonSerializer.Deserialize<AgentRegistration>(row.GetString(2), WireJson.Options)! with
        {
            CertificateKey = row.GetString(3),
            PresentedKey = row.GetStringOrNull(12),
            Tenants = [.. ((string[])row.GetValue(4)).Select(t => new TenantId(t))],
            InProcess = row.GetBoolean(5),
        },
        State = WireNames<WorkerState>.Parse(row.GetString(6)),
        Reason = row.GetStringOrNull(7),
        Registered = row.GetBoolean(8),
        RegisteredAt = new(row.GetDateTime(9)),
        UpdatedAt = new(row.GetDateTime(10)),
        LastUnhealthyAt = row.GetTimestampOrNull(11),
        IsDrainKept = row.GetBoolean(13),
    };
}
