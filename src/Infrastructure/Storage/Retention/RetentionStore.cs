using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Retention;

/// <summary>Archives and deletes the data of old sessions. Events are deleted only through a database function (migration 0096).</summary>
internal sealed partial class RetentionStore(DatabaseExecutor database) : IRetentionStore
{
    // Skips from tenant to tenant along an index instead of scanning their sessions.
    private const string SelectTenantsSql = """
        WITH RECURSIVE t AS (
            (SELECT tenant_id FROM execution_sessions ORDER BY tenant_id LIMIT 1)
            UNION ALL SELECT (SELECT s.tenant_id FROM execution_sessions s WHERE s.tenant_id > t.tenant_id ORDER BY s.tenant_id LIMIT 1)
            FROM t WHERE t.tenant_id IS NOT NULL
        ) SELECT tenant_id FROM t WHERE tenant_id IS NOT NULL
        """;

    private const string NotOnHoldSql = """
        NOT EXISTS (SELECT FROM retention_holds h WHERE h.tenant_id = s.tenant_id
            AND (h.kind, h.subject) IN (('run', s.session_id::text), ('ticket', s.ticket_id)))
        """;

    private const string InsertArchiveSql = $"""
        WITH attempt AS (
            SELECT 1 FROM archive_attempts WHERE location = $4 AND NOT given_up FOR UPDATE
        ), ended AS (
            UPDATE execution_sessions s SET retention_stage = 'archived'
            WHERE s.session_id = $1 AND s.tenant_id = $2 AND NOT s.live AND s.retention_stage IS NULL AND s.last_event_seq = $7 AND s.head_hash = $8
                AND {NotOnHoldSql} AND EXISTS (SELECT FROM attempt)
            RETURNING 1
        ), recorded AS (
            DELETE FROM archive_attempts WHERE location = $4 AND EXISTS (SELECT FROM ended)
        )
        INSERT INTO session_archives (session_id, tenant_id, archived_at, location, sha256, bytes, last_event_seq, head_hash, tombstone)
        SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9 FROM ended
        """;

    private const string SelectArchiveSql = """
        SELECT a.archived_at, a.location, a.sha256, a.bytes, a.last_event_seq, a.head_hash, a.tombstone, s.retention_stage
        FROM session_archives a JOIN execution_sessions s USING (session_id) WHERE a.session_id = $1 AND a.tenant_id = $2
        """;

    private const string AcquireLeadershipSql = $"""
        INSERT INTO retention_sweeps AS l (tenant_id, host, until) VALUES ('', $1, $3)
        ON CONFLICT (tenant_id) DO UPDATE SET host = excluded.host, until = excluded.until
        WHERE l.host = $1 OR l.until < $2 OR l.until > excluded.until + {ClockWatch.MaxSmallCorrectionSql}
        """;

    private const string UpsertSweepSql = """
        INSERT INTO retention_sweeps (tenant_id, host, began_at, ended_at, archived, output_removed, events_removed, problem)
        VALUES ($1, $2, $3::timestamptz, $4::timestamptz, $5, $6, $7, $8::text)
        ON CONFLICT (tenant_id) DO UPDATE SET host = excluded.host, began_at = excluded.began_at, ended_at = excluded.ended_at,
            archived = excluded.archived, output_removed = excluded.output_removed, events_removed = excluded.events_removed, problem = excluded.problem
        """;

    private readonly FencedWriter _write = new(database);

    public Task<IReadOnlyList<TenantId>> ListTenantsAsync(CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectTenantsSql),
            DatabaseExecutor.CreateListReader(rows => new TenantId(rows.GetString(0))),
            cancellationToken
        );

    public Task<ImmutableArray<DueSession>> ListDueSessionsAsync(
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore,
        DueSession? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = BuildDueSessionsCommand("s.session_id, s.ticket_id, s.completed_at", tenant, environment, stage, endedBefore);
        if (after is not null)
        {
            command.CommandText += " AND (s.completed_at, s.session_id) > ($4, $5)";
            command.Parameters.Add(new() { Value = after.EndedAt.UtcDateTime });
            command.Parameters.Add(new() { Value = after.SessionId.Value });
        }

        command.CommandText += $" ORDER BY s.completed_at, s.session_id LIMIT {limit}";
        return database.QueryAsSystemAsync(
            command,
            DatabaseExecutor.CreateArrayReader(rows => new DueSession(new(rows.GetInt64(0)), rows.GetString(1), rows.GetTimestampOrNull(2)!.Value)),
            cancellationToken
        );
    }

    public Task<int> CountDueSessionsAsync(
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = BuildDueSessionsCommand("1", tenant, environment, stage, endedBefore);
        command.CommandText = $"SELECT count(*)::int FROM ({command.CommandText} LIMIT {limit}) due";
        return database.QueryAsSystemAsync(command, async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0, cancellationToken);
    }

    public async Task<bool> TrySaveArchiveAsync(SessionArchive archive) =>
        await database.ExecuteBatchAsync(
            CancellationToken.None,
            DatabaseExecutor.CreateCommand(
                InsertArchiveSql,
                archive.SessionId.Value,
                archive.TenantId.Value,
                archive.ArchivedAt.UtcDateTime,
                archive.Location,
                archive.Sha256,
                archive.Bytes,
                archive.LastEventSeq,
                archive.Head.ToArray(),
                archive.Tombstone
            )
        ) > 0;

    public async Task<int?> PurgeBatchAsync(SessionId session, bool deleteEvents, int limit, string by, DateTimeOffset at)
    {
        var command = DatabaseExecutor.CreateCommand(
            "SELECT remove_archived($1, $2, $3, $4, $5)",
            session.Value,
            deleteEvents ? "events" : "output",
            limit,
            by,
            at.UtcDateTime
        );
        // Safe to retry if the response is lost: the deletion is idempotent.
        var removed = await database.QueryAsSystemAsync(command, async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : -1);
        return removed < 0 ? null : removed;
    }

    public Task<SessionArchive?> FindArchiveAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectArchiveSql, session.Value, tenant.Value),
            async (rows, token) =>
                await rows.ReadAsync(token)
                    ? new SessionArchive
                    {
                        SessionId = session,
                        TenantId = tenant,
                        ArchivedAt = rows.GetTimestampOrNull(0)!.Value,
                        Location = rows.GetString(1),
                        Sha256 = rows.GetString(2),
                        Bytes = rows.GetInt64(3),
                        LastEventSeq = rows.GetInt64(4),
                        Head = ImmutableCollectionsMarshal.AsImmutableArray(await rows.GetFieldValueAsync<byte[]>(5, token)),
                        Tombstone = rows.GetString(6),
                        Stage = WireNames<RetentionStage>.Parse(rows.GetString(7)),
                    }
                    : null,
            cancellationToken
        );

    public Task<ImmutableArray<RetentionHold>> ListLegalHoldsAsync(TenantId tenant, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                "SELECT kind, subject, reason, held_by, held_at FROM retention_holds WHERE tenant_id = $1 ORDER BY held_at, subject",
                tenant.Value
            ),
            async (rows, token) =>
            {
                var holds = ImmutableArray.CreateBuilder<RetentionHold>();
                while (await rows.ReadAsync(token))
                {
                    var kind = WireNames<HoldKind>.Parse(rows.GetString(0));
                    holds.Add(new(kind, rows.GetString(1), rows.GetString(2), rows.GetString(3), rows.GetTimestampOrNull(4)!.Value));
                }

                return holds.ToImmutable();
            },
            cancellationToken
        );

    public Task<bool> TryPlaceLegalHoldAsync(RetentionHold hold, AuditEntry audit) =>
        TryWriteHoldAsync(
            """
            INSERT INTO retention_holds (tenant_id, kind, subject, reason, held_by, held_at) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING RETURNING 1
            """,
            [audit.Tenant.Value, WireNames<HoldKind>.GetName(hold.Kind), hold.Subject, hold.Reason, hold.HeldBy, hold.HeldAt.UtcDateTime],
            audit
        );

    public Task<bool> TryLiftLegalHoldAsync(HoldKind kind, string subject, AuditEntry audit) =>
        TryWriteHoldAsync(
            "DELETE FROM retention_holds WHERE tenant_id = $1 AND kind = $2 AND subject = $3 RETURNING 1",
            [audit.Tenant.Value, WireNames<HoldKind>.GetName(kind), subject],
            audit
        );

    public async Task<bool> TryAcquireSweepLeaseAsync(string server, DateTimeOffset now, DateTimeOffset until) =>
        await database.ExecuteBatchAsync(
            CancellationToken.None, DatabaseExecutor.CreateCommand(AcquireLeadershipSql, server, now.UtcDateTime, until.UtcDateTime)) > 0;

    public Task SaveSweepProgressAsync(TenantId tenant, string server, RetentionSweep sweep) =>
        database.ExecuteBatchAsync(
            CancellationToken.None,
            DatabaseExecutor.CreateCommand(
                UpsertSweepSql,
                tenant.Value,
                server,
                sweep.BeganAt?.UtcDateTime,
                sweep.EndedAt?.UtcDateTime,
                sweep.Archived,
                sweep.OutputRemoved,
                sweep.EventsRemoved,
                sweep.Problem
            )
        );

    public Task<RetentionSweep?> GetLastSweepAsync(TenantId tenant, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                "SELECT began_at, ended_at, archived, output_removed, events_removed, problem FROM retention_sweeps WHERE tenant_id = $1",
                tenant.Value
            ),
            async (rows, token) =>
                await rows.ReadAsync(token)
                    ? new RetentionSweep
                    {
                        BeganAt = rows.GetTimestampOrNull(0),
                        EndedAt = rows.GetTimestampOrNull(1),
                        Archived = rows.GetInt64(2),
                        OutputRemoved = rows.GetInt64(3),
                        EventsRemoved = rows.GetInt64(4),
                        Problem = rows.GetStringOrNull(5),
                    }
                    : null,
            cancellationToken
        );

    private static NpgsqlBatchCommand BuildDueSessionsCommand(
        string columns,
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore
    ) =>
        DatabaseExecutor.CreateCommand(
            $"""
            SELECT {columns} FROM execution_sessions s WHERE s.tenant_id = $1 AND s.environment = $2 AND NOT s.live AND s.completed_at < $3
                AND s.retention_stage {(stage is { } knownStage ? $"= '{WireNames<RetentionStage>.GetName(knownStage)}'" : "IS NULL")} AND {NotOnHoldSql}
            """,
            tenant.Value,
            WireNames<TargetEnvironment>.GetName(environment),
            endedBefore.UtcDateTime
        );

    private async Task<bool> TryWriteHoldAsync(string fenceSql, IReadOnlyList<object?> parameters, AuditEntry audit) =>
        await _write.ExecuteWriteAsync(audit.Tenant.Value, fenceSql, parameters, [audit]) switch
        {
            AppendOutcome.Committed => true,
            AppendOutcome.Conflict => false,
            _ => throw new StoreUnavailableException(
                "The database did not confirm the legal hold, so it may not have been saved. Check the current state before you try again."),
        };
}
