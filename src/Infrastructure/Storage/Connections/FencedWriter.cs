using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Assurance;
using Cavra.Actors.Storage.Journal;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Writes one row under a version fence, together with its audit and outbox rows, in one atomic statement. The fence is an INSERT or UPDATE
/// with parameters $1..$n that returns a row only if the version check passes.
/// </summary>
internal sealed class FencedWriter(DatabaseExecutor database)
{
    /// <summary>
    /// Executes the write and returns whether the fence passed. Throws if the outcome is unknown, so the caller must check the current
    /// state.
    /// </summary>
    /// <param name="extraCtes">
    /// Additional common table expressions in the form <c>, name AS (...)</c>. Each must take effect only if <c>won</c> has a row.
    /// </param>
    internal async Task<bool> TrySaveAsync(
        string tenant, string fenceSql, IReadOnlyList<object?> parameters, IReadOnlyList<AuditEntry> audit, string extraCtes = "",
        IReadOnlyList<OutboxRow>? outbox = null) =>
        await ExecuteWriteAsync(tenant, fenceSql, parameters, audit, outbox, extraCtes: extraCtes) switch
        {
            AppendOutcome.Committed => true,
            AppendOutcome.Conflict => false,
            _ => throw new StoreUnavailableException(
                "The database did not confirm the change, so it may not have been saved. Check the current state before you try again."),
        };

    internal async ValueTask<AppendOutcome> ExecuteWriteAsync(
        string tenant,
        string fenceSql,
        IReadOnlyList<object?> parameters,
        IReadOnlyList<AuditEntry> audit,
        IReadOnlyList<OutboxRow>? outbox = null,
        IdempotentResponseRow? cachedResponse = null,
        EvidenceRowSet? evidence = null,
        string extraCtes = ""
    )
    {
        var command = DatabaseExecutor.CreateCommand("", parameters);
        var nextParameter = parameters.Count + 1;
        var tenantParameter = nextParameter++;
        command.Parameters.Add(new() { Value = tenant });
        var (auditRows, outboxRows) = (new AuditRowSet(), new OutboxRowSet());
        foreach (var entry in audit) auditRows.Add((0, entry));
        var now = audit.Count > 0 ? audit[0].At : TimeProvider.System.GetUtcNow();
        foreach (var notice in outbox ?? [])
        {
            foreach (var provider in database.NotificationRoutes.GetQueues(new(tenant), notice)) outboxRows.Add((0, notice, provider, now));
        }

        command.CommandText = $"""
            WITH won AS ({fenceSql}){extraCtes}, aud AS (
                INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail)
                SELECT ${tenantParameter}, l.at, l.actor, l.action, l.object, l.outcome, l.ip, l.trace_id, l.detail
                FROM {auditRows.BuildUnnestSql("l", ref nextParameter)} WHERE EXISTS (SELECT FROM won)
            ), ob AS (
                INSERT INTO outbox (tenant_id, key, event_type, connector, payload, created_at, next_attempt_at)
                SELECT ${tenantParameter}, n.key, n.event_type, n.connector, n.payload::json, n.created_at, n.created_at
                FROM {outboxRows.BuildUnnestSql("n", ref nextParameter)} WHERE EXISTS (SELECT FROM won)
                ON CONFLICT (key, connector) DO NOTHING
            ){IdempotentResponseRow.BuildInsertCte(cachedResponse, tenantParameter, ref nextParameter)}{EvidenceRowSet.BuildInsertCte(evidence, tenantParameter, ref nextParameter)}
            SELECT count(*) FROM won
            """;
        auditRows.AddParameters(command.Parameters);
        outboxRows.AddParameters(command.Parameters);
        cachedResponse?.AddParameters(command.Parameters, now.UtcDateTime);
        evidence?.AddParameters(command.Parameters);
        try
        {
            var rowsWritten = await database.ExecuteOnceAsync(command, ReadCountAsync);
            if (rowsWritten == 0) return AppendOutcome.Conflict;
            database.NotifyChanged(audit);
            return AppendOutcome.Committed;
        }
        catch (StoreUnavailableException)
        {
            return AppendOutcome.Unavailable;
        }
    }

    private static async Task<long> ReadCountAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        await reader.ReadAsync(cancellationToken);
        return reader.GetInt64(0);
    }
}
