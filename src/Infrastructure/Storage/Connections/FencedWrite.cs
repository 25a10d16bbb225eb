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
internal sealed class FencedWrite(DatabaseReads database)
{
    /// <summary>
    /// Executes the write and returns whether the fence passed. Throws if the outcome is unknown, so the caller must check the current
    /// state.
    /// </summary>
    /// <param name="further">
    /// Additional common table expressions in the form <c>, name AS (...)</c>. Each must take effect only if <c>won</c> has a row.
    /// </param>
    internal async Task<bool> SaveAsync(
        string tenant, string fence, IReadOnlyList<object?> parameters, IReadOnlyList<AuditEntry> audit, string further = "") =>
        await RunAsync(tenant, fence, parameters, audit, further: further) switch
        {
            AppendOutcome.Committed => true,
            AppendOutcome.Conflict => false,
            _ => throw new StoreUnavailableException(
                "The database did not confirm the change, so it may not have been saved. Check the current state before you try again."),
        };

    internal async ValueTask<AppendOutcome> RunAsync(
        string tenant,
        string fence,
        IReadOnlyList<object?> parameters,
        IReadOnlyList<AuditEntry> audit,
        IReadOnlyList<OutboxRow>? outbox = null,
        KeptAnswer? kept = null,
        EvidenceRowSet? evidence = null,
        string further = ""
    )
    {
        var command = DatabaseReads.Sql("", parameters);
        var next = parameters.Count + 1;
        var tenantParameter = next++;
        command.Parameters.Add(new() { Value = tenant });
        var (entries, notices) = (new AuditRows(), new NoticeRows());
        foreach (var entry in audit) entries.Add((0, entry));
        var now = audit.Count > 0 ? audit[0].At : TimeProvider.System.GetUtcNow();
        foreach (var notice in outbox ?? [])
        {
            foreach (var connector in database.Notices.For(notice.EventType)) notices.Add((0, notice, connector, now));
        }

        command.CommandText = $"""
            WITH won AS ({fence}){further}, aud AS (
                INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail)
                SELECT ${tenantParameter}, l.at, l.actor, l.action, l.object, l.outcome, l.ip, l.trace_id, l.detail
                FROM {entries.Unnest("l", ref next)} WHERE EXISTS (SELECT FROM won)
            ), ob AS (
                INSERT INTO outbox (tenant_id, key, event_type, connector, payload, created_at, next_attempt_at)
                SELECT ${tenantParameter}, n.key, n.event_type, n.connector, n.payload::json, n.created_at, n.created_at
                FROM {notices.Unnest("n", ref next)} WHERE EXISTS (SELECT FROM won)
                ON CONFLICT (key, connector) DO NOTHING
            ){KeptAnswer.Statement(kept, tenantParameter, ref next)}{EvidenceRowSet.Statement(evidence, tenantParameter, ref next)}
            SELECT count(*) FROM won
            """;
        entries.AddParameters(command.Parameters);
        notices.AddParameters(command.Parameters);
        kept?.AddParameters(command.Parameters, now.UtcDateTime);
        evidence?.AddParameters(command.Parameters);
        try
        {
            var won = await database.OnceAsync(command, ReadCountAsync);
            if (won == 0) return AppendOutcome.Conflict;
            database.Changed(audit);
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
