using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Storage.Workers;

internal sealed class WorkerKeyStore(DatabaseExecutor database) : IWorkerKeyStore
{
    private const string AuditSql = """
        INSERT INTO audit_log (tenant_id, object, at, actor, action, outcome, ip, trace_id, detail)
        SELECT $1, $2, $3, $4, $5, $6, $7::text, $8::text, $9::text FROM changed
        """;

    private const string RecordSql = $"""
        WITH changed AS (INSERT INTO worker_join_tokens (token_id, tenant_id, worker_id) VALUES ($10, $1, $2) ON CONFLICT DO NOTHING RETURNING 1)
        {AuditSql}
        """;

    // Concurrent updates wait for the row's lock and then test the condition again, so only one of them binds the token.
    private const string UseSql = $"""
        WITH changed AS (UPDATE worker_join_tokens SET certificate_key = $11 WHERE token_id = $10 AND certificate_key IS NULL RETURNING 1)
        {AuditSql}
        """;

    private const string RetireSql = """
        INSERT INTO retired_worker_keys (worker_id, certificate_key)
        SELECT worker_id, certificate_key FROM agent_workers WHERE worker_id = $1
        UNION SELECT worker_id, presented_key FROM agent_workers WHERE worker_id = $1 AND presented_key IS NOT NULL
        UNION SELECT worker_id, certificate_key FROM worker_join_tokens WHERE worker_id = $1 AND tenant_id = $2 AND certificate_key IS NOT NULL
        ON CONFLICT DO NOTHING
        """;

    public Task RecordTokenAsync(string tokenId, AuditEntry audit, CancellationToken cancellationToken) =>
        ExecuteAuditedAsync(RecordSql, audit, [tokenId], cancellationToken);

    public async Task<string?> UseTokenAsync(string tokenId, string key, AuditEntry audit, CancellationToken cancellationToken)
    {
        await ExecuteAuditedAsync(UseSql, audit, [tokenId, key], cancellationToken);
        return await QueryKeyAsync("SELECT certificate_key FROM worker_join_tokens WHERE token_id = $1", [tokenId], cancellationToken);
    }

    public Task<string?> FindRegisteredKeyAsync(string workerId, CancellationToken cancellationToken) =>
        QueryKeyAsync("SELECT certificate_key FROM agent_workers WHERE worker_id = $1", [workerId], cancellationToken);

    public Task RetireKeysAsync(string workerId, string tenant, CancellationToken cancellationToken) =>
        database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(RetireSql, workerId, tenant));

    public async Task<bool> IsKeyRetiredAsync(string workerId, string key, CancellationToken cancellationToken) => await QueryKeyAsync(
        "SELECT certificate_key FROM retired_worker_keys WHERE worker_id = $1 AND certificate_key = $2", [workerId, key], cancellationToken) is not null;

    private async Task ExecuteAuditedAsync(string sql, AuditEntry entry, object?[] values, CancellationToken cancellationToken)
    {
        object?[] parameters =
        [
            entry.Tenant.Value, entry.Object, entry.At.UtcDateTime, entry.Actor, entry.Action, entry.Outcome, entry.Ip, entry.TraceId, entry.Detail,
            .. values,
        ];
        if (await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(sql, parameters)) > 0) database.NotifyChanged(entry);
    }

    private async Task<string?> QueryKeyAsync(string sql, object?[] values, CancellationToken cancellationToken) =>
        await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(sql, values), DatabaseExecutor.CreateListReader(r => r.GetStringOrNull(0)), cancellationToken) is [var key]
            ? key
            : null;
}
