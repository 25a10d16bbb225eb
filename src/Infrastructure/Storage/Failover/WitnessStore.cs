using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Failover;

/// <summary>What a failover lost.</summary>
/// <param name="Runs">The runs that lost events, or null if any run may have.</param>
/// <param name="MayLackRuns">Whether whole runs may be gone, which their schedule or alert would start again.</param>
internal sealed record CommitLoss(long[]? Runs, bool MayLackRuns, long HighestRunId);

/// <param name="OwnTimeline">The timeline in this server's row, or null if it has none.</param>
/// <param name="IsSettled">Whether every witness has checked its commits on this timeline.</param>
internal sealed record TimelineStatus(long Timeline, long? OwnTimeline, bool IsSettled, AuditMark Audit);

/// <summary>The statements of <see cref="FailoverGuard"/>, on its connection as the database's owner.</summary>
internal sealed class WitnessStore(NpgsqlConnection connection, CancellationToken cancellationToken)
{
    /// <summary>Ends the ID of a restore that was a failover.</summary>
    internal const string IdSuffix = "-failover";

    // Every server derives the same ID, so that they record one failover only once.
    private const string IdSql = $"""
        ('{RestoreNames.IdPrefix}' || to_char(pg_postmaster_start_time() AT TIME ZONE 'UTC', 'YYYYMMDDHH24MISS') || '-' || current_timeline()
            || '{IdSuffix}')
        """;

    private const string StatusSql = """
        SELECT t, (SELECT timeline FROM commit_witnesses WHERE witness_id = $1), NOT EXISTS (SELECT FROM commit_witnesses WHERE timeline <> t),
            coalesce(a.audit_id, 0), coalesce(a.at, 'epoch')
        FROM current_timeline() t LEFT JOIN (SELECT audit_id, at FROM audit_log ORDER BY audit_id DESC LIMIT 1) a ON true WHERE t IS NOT NULL
        """;

    private const string VouchSql = """
        INSERT INTO commit_witnesses (witness_id, timeline) VALUES ($1, current_timeline())
        ON CONFLICT (witness_id) DO UPDATE SET timeline = excluded.timeline, seen_at = now()
        """;

    // A standby that has this deletion also has everything that those servers committed.
    private const string RemoveDeadSql = "DELETE FROM commit_witnesses WHERE timeline = current_timeline() AND seen_at < now() - interval '2 minutes'";

    // Like a restore, this allows for one unknown run per second.
    private const string SkipRunIdsSql = """
        SELECT setval('session_ids', 1000 + greatest($1, last_value,
            last_value + (SELECT extract(epoch FROM now() - min(seen_at))::bigint FROM commit_witnesses))) FROM session_ids
        """;

    private const string AuditSql = $"""
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
        SELECT tenant_id, now(), '{RestoreNames.Actor}', '{RestoreNames.Action}', {IdSql}, 'ok', $1
        FROM (
            WITH RECURSIVE audited (tenant_id) AS (
                SELECT '' UNION SELECT (SELECT min(l.tenant_id) FROM audit_log l WHERE l.tenant_id > a.tenant_id) FROM audited a)
            SELECT tenant_id FROM audited WHERE tenant_id IS NOT NULL UNION SELECT tenant_id FROM directory_subjects) tenants
        WHERE NOT EXISTS (SELECT FROM audit_log WHERE tenant_id = '' AND object = {IdSql}) ORDER BY tenant_id
        """;

    private const string CommentSql = $"""
        INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
        SELECT tenant_id, session_id, (SELECT {IdSql}), '{RestoreNames.Actor}', now(), $1 FROM execution_sessions
        WHERE live AND ($2::bigint[] IS NULL OR session_id = ANY ($2)) ON CONFLICT DO NOTHING
        """;

    internal async Task<Guid> ReadInstallationIdAsync() => (await QueryAsync("SELECT installation_id FROM installation", row => row.GetGuid(0)))[0];

    internal async Task<TimelineStatus> ReadStatusAsync(Guid witness)
    {
        var rows = await QueryAsync(StatusSql, ReadStatus, witness);
        return rows.Count > 0 ? rows[0] : throw new NpgsqlException("The database is a standby.");
    }

    /// <summary>Returns the ID of the latest restore or failover with loss, or null.</summary>
    internal async Task<string?> FindLastRestoreAsync()
    {
        const string sql = $"SELECT object FROM audit_log WHERE tenant_id = '' AND action = '{RestoreNames.Action}' ORDER BY at DESC LIMIT 1";
        return (await QueryAsync(sql, row => row.GetString(0))).FirstOrDefault();
    }

    /// <summary>Returns null if the database has everything that the witness remembers.</summary>
    internal async Task<CommitLoss?> FindLossAsync(CommitWitness witness)
    {
        var (heads, hasForgotten) = witness.ListHeads();
        var stored = (await QueryAsync(
            "SELECT session_id, last_event_seq FROM execution_sessions WHERE session_id = ANY ($1)",
            row => (row.GetInt64(0), row.GetInt64(1)),
            heads.Select(head => head.Session).Distinct().ToArray())).ToDictionary();
        var lastKept = heads.FindLast(head => head.IsOwnCommit && stored.GetValueOrDefault(head.Session) >= head.Seq).Number;

        // A failover loses only the latest commits, so a run that is missing before a kept one was deleted.
        var lost = heads.FindAll(head => stored.TryGetValue(head.Session, out var seq) ? seq < head.Seq : head.Number > lastKept);
        if (lost.Count == 0 && await HasAuditEntryAsync(witness.Audit)) return null;

        long[] runs = [.. lost.Select(head => head.Session).Distinct()];
        var highest = runs.DefaultIfEmpty().Max();
        if (hasForgotten && lastKept == 0) return new(Runs: null, MayLackRuns: true, highest);
        return new(runs, MayLackRuns: !runs.All(stored.ContainsKey), highest);
    }

    internal Task VouchAsync(Guid witness) =>
        ExecuteAsync(DatabaseExecutor.CreateCommand(VouchSql, witness), DatabaseExecutor.CreateCommand(RemoveDeadSql));

    /// <summary>Stops waiting for the witnesses that have not checked their commits. Record those as lost first.</summary>
    internal Task DismissSilentWitnessesAsync() =>
        ExecuteAsync(DatabaseExecutor.CreateCommand("UPDATE commit_witnesses SET timeline = current_timeline(), seen_at = now()"));

    internal Task RemoveAsync(Guid witness) =>
        ExecuteAsync(DatabaseExecutor.CreateCommand("DELETE FROM commit_witnesses WHERE witness_id = $1 AND timeline = current_timeline()", witness));

    /// <summary>Records the loss like a restore, in one transaction. Repeating it only skips more run IDs.</summary>
    internal Task RecordLossAsync(CommitLoss loss, string summary, DateTimeOffset now)
    {
        var warning = $"{summary} This run's remaining steps may already have run or been rejected. Check its targets first.";
        List<NpgsqlBatchCommand> commands =
        [
            DatabaseExecutor.CreateCommand("LOCK TABLE commit_witnesses IN EXCLUSIVE MODE"),
            DatabaseExecutor.CreateCommand(SkipRunIdsSql, loss.HighestRunId),
            DatabaseExecutor.CreateCommand(AuditSql, summary),
            DatabaseExecutor.CreateCommand(CommentSql, warning, loss.Runs),
            DatabaseExecutor.CreateCommand("UPDATE grants SET restored_at = now() WHERE restored_at IS NULL"),
        ];
        if (loss.MayLackRuns)
        {
            const string skipDueTimesSql = "UPDATE schedules SET decided_at = greatest(decided_at, now(), $1), starting_for = NULL";
            commands.Add(DatabaseExecutor.CreateCommand(skipDueTimesSql, now.UtcDateTime));
            commands.Add(DatabaseExecutor.CreateCommand("DELETE FROM hook_waiting"));
        }

        return ExecuteAsync(commands);
    }

    private static TimelineStatus ReadStatus(NpgsqlDataReader row) =>
        new(row.GetInt64(0), row.GetFieldValue<long?>(1), row.GetBoolean(2), new(row.GetInt64(3), row.GetDateTime(4).Ticks));

    private async Task<bool> HasAuditEntryAsync(AuditMark mark) => mark.Id == 0
        || (await QueryAsync("SELECT at FROM audit_log WHERE audit_id = $1", row => row.GetDateTime(0).Ticks, mark.Id)).Contains(mark.Ticks);

    private async Task ExecuteAsync(params List<NpgsqlBatchCommand> commands)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using var batch = new NpgsqlBatch(connection);
        commands.ForEach(batch.BatchCommands.Add);
        await batch.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    private async Task<List<T>> QueryAsync<T>(string sql, Func<NpgsqlDataReader, T> readRow, params object[] parameters)
    {
        await using var batch = new NpgsqlBatch(connection) { BatchCommands = { DatabaseExecutor.CreateCommand(sql, parameters) } };
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return [.. await DatabaseExecutor.CreateListReader(readRow)(reader, cancellationToken)];
    }
}
