using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Retention;

/// <summary>Archives and deletes the data of old sessions. Events are deleted only through a database function (migration 0096).</summary>
internal sealed partial class RetentionStore(DatabaseReads database) : IRetentionStore
{
    // Skips from tenant to tenant along an index instead of scanning their sessions.
    private const string SelectTenants = """
        WITH RECURSIVE t AS (
            (SELECT tenant_id FROM execution_sessions ORDER BY tenant_id LIMIT 1)
            UNION ALL SELECT (SELECT s.tenant_id FROM execution_sessions s WHERE s.tenant_id > t.tenant_id ORDER BY s.tenant_id LIMIT 1)
            FROM t WHERE t.tenant_id IS NOT NULL
        ) SELECT tenant_id FROM t WHERE tenant_id IS NOT NULL
        """;

    private const string NotHeld = """
        NOT EXISTS (SELECT FROM retention_holds h WHERE h.tenant_id = s.tenant_id
            AND (h.kind, h.subject) IN (('run', s.session_id::text), ('ticket', s.ticket_id)))
        """;

    private const string Insert = $"""
        WITH attempt AS (
            SELECT 1 FROM archive_attempts WHERE location = $4 AND NOT given_up FOR UPDATE
        ), ended AS (
            UPDATE execution_sessions s SET retention_stage = 'archived'
            WHERE s.session_id = $1 AND s.tenant_id = $2 AND NOT s.live AND s.retention_stage IS NULL AND s.last_event_seq = $7 AND s.head_hash = $8
                AND {NotHeld} AND EXISTS (SELECT FROM attempt)
            RETURNING 1
        ), recorded AS (
            DELETE FROM archive_attempts WHERE location = $4 AND EXISTS (SELECT FROM ended)
        )
        INSERT INTO session_archives (session_id, tenant_id, archived_at, location, sha256, bytes, last_event_seq, head_hash, tombstone)
        SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9 FROM ended
        """;

    private const string Select = """
        SELECT a.archived_at, a.location, a.sha256, a.bytes, a.last_event_seq, a.head_hash, a.tombstone, s.retention_stage
        FROM session_archives a JOIN execution_sessions s USING (session_id) WHERE a.session_id = $1 AND a.tenant_id = $2
        """;

    private const string TakeLead = """
        INSERT INTO retention_sweeps AS l (tenant_id, host, until) VALUES ('', $1, $3)
        ON CONFLICT (tenant_id) DO UPDATE SET host = excluded.host, until = excluded.until WHERE l.host = $1 OR l.until < $2
        """;

    private const string Upsert = """
        INSERT INTO retention_sweeps (tenant_id, host, began_at, ended_at, archived, output_removed, events_removed, problem)
        VALUES ($1, $2, $3::timestamptz, $4::timestamptz, $5, $6, $7, $8::text)
        ON CONFLICT (tenant_id) DO UPDATE SET host = excluded.host, began_at = excluded.began_at, ended_at = excluded.ended_at,
            archived = excluded.archived, output_removed = excluded.output_removed, events_removed = excluded.events_removed, problem = excluded.problem
        """;

    private readonly FencedWrite _write = new(database);

    public Task<IReadOnlyList<TenantId>> Tenants(CancellationToken cancellationToken) =>
        database.AsSystemAsync(
            DatabaseReads.Sql(SelectTenants),
            DatabaseReads.ListOf(rows => new TenantId(rows.GetString(0))),
            cancellationToken
        );

    public Task<ImmutableArray<DueSession>> Due(
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore,
        DueSession? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = Ended("s.session_id, s.ticket_id, s.completed_at", tenant, environment, stage, endedBefore);
        if (after is not null)
        {
            command.CommandText += " AND (s.completed_at, s.session_id) > ($4, $5)";
            command.Parameters.Add(new() { Value = after.EndedAt.UtcDateTime });
            command.Parameters.Add(new() { Value = after.SessionId.Value });
        }

        command.CommandText += $" ORDER BY s.completed_at, s.session_id LIMIT {limit}";
        return database.AsSystemAsync(
            command,
            DatabaseReads.ArrayOf(rows => new DueSession(new(rows.GetInt64(0)), rows.GetString(1), rows.InstantOrNull(2)!.Value)),
            cancellationToken
        );
    }

    public Task<int> Count(
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = Ended("1", tenant, environment, stage, endedBefore);
        command.CommandText = $"SELECT count(*)::int FROM ({command.CommandText} LIMIT {limit}) due";
        return database.AsSystemAsync(command, async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0, cancellationToken);
    }

    public async Task<bool> Save(SessionArchive archive) =>
        await database.WriteAsync(
            CancellationToken.None,
            DatabaseReads.Sql(
                Insert,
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

    public async Task<int?> Remove(SessionId session, bool events, int limit, string by, DateTimeOffset at)
    {
        var command = DatabaseReads.Sql(
            "SELECT remove_archived($1, $2, $3, $4, $5)",
            session.Value,
            events ? "events" : "output",
            limit,
            by,
            at.UtcDateTime
        );
        // Safe to retry if the response is lost: the deletion is idempotent.
        var removed = await database.AsSystemAsync(command, async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : -1);
        return removed < 0 ? null : removed;
    }

    public Task<SessionArchive?> Find(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(Select, session.Value, tenant.Value),
            async (rows, token) =>
                await rows.ReadAsync(token)
                    ? new SessionArchive
                    {
                        SessionId = session,
                        TenantId = tenant,
                        ArchivedAt = rows.InstantOrNull(0)!.Value,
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

    public Task<ImmutableArray<RetentionHold>> Holds(TenantId tenant, CancellationToken cancellationToken) =>
        database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(
                "SELECT kind, subject, reason, held_by, held_at FROM retention_holds WHERE tenant_id = $1 ORDER BY held_at, subject",
                tenant.Value
            ),
            async (rows, token) =>
            {
                var holds = ImmutableArray.CreateBuilder<RetentionHold>();
                while (await rows.ReadAsync(token))
                {
                    var kind = WireNames<HoldKind>.Parse(rows.GetString(0));
                    holds.Add(new(kind, rows.GetString(1), rows.GetString(2), rows.GetString(3), rows.InstantOrNull(4)!.Value));
                }

                return holds.ToImmutable();
            },
            cancellationToken
        );

    public Task<bool> Hold(RetentionHold hold, AuditEntry audit) =>
        Write(
            """
            INSERT INTO retention_holds (tenant_id, kind, subject, reason, held_by, held_at) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING RETURNING 1
            """,
            [audit.Tenant.Value, WireNames<HoldKind>.Name(hold.Kind), hold.Subject, hold.Reason, hold.HeldBy, hold.HeldAt.UtcDateTime],
            audit
        );

    public Task<bool> Lift(HoldKind kind, string subject, AuditEntry audit) =>
        Write(
            "DELETE FROM retention_holds WHERE tenant_id = $1 AND kind = $2 AND subject = $3 RETURNING 1",
            [audit.Tenant.Value, WireNames<HoldKind>.Name(kind), subject],
            audit
        );

    public async Task<bool> Lead(string host, DateTimeOffset now, DateTimeOffset until) =>
        await database.WriteAsync(CancellationToken.None, DatabaseReads.Sql(TakeLead, host, now.UtcDateTime, until.UtcDateTime)) > 0;

    public Task Report(TenantId tenant, string host, RetentionSweep sweep) =>
        database.WriteAsync(
            CancellationToken.None,
            DatabaseReads.Sql(
                Upsert,
                tenant.Value,
                host,
                sweep.BeganAt?.UtcDateTime,
                sweep.EndedAt?.UtcDateTime,
                sweep.Archived,
                sweep.OutputRemoved,
                sweep.EventsRemoved,
                sweep.Problem
            )
        );

    public Task<RetentionSweep?> Sweep(TenantId tenant, CancellationToken cancellationToken) =>
        database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(
                "SELECT began_at, ended_at, archived, output_removed, events_removed, problem FROM retention_sweeps WHERE tenant_id = $1",
                tenant.Value
            ),
            async (rows, token) =>
                await rows.ReadAsync(token)
                    ? new RetentionSweep
                    {
                        BeganAt = rows.InstantOrNull(0),
                        EndedAt = rows.InstantOrNull(1),
                        Archived = rows.GetInt64(2),
                        OutputRemoved = rows.GetInt64(3),
                        EventsRemoved = rows.GetInt64(4),
                        Problem = rows.TextOrNull(5),
                    }
                    : null,
            cancellationToken
        );

    private static NpgsqlBatchCommand Ended(
        string columns,
        TenantId tenant,
        TargetEnvironment environment,
        RetentionStage? stage,
        DateTimeOffset endedBefore
    ) =>
        DatabaseReads.Sql(
            $"""
            SELECT {columns} FROM execution_sessions s WHERE s.tenant_id = $1 AND s.environment = $2 AND NOT s.live AND s.completed_at < $3
                AND s.retention_stage {(stage is { } known ? $"= '{WireNames<RetentionStage>.Name(known)}'" : "IS NULL")} AND {NotHeld}
            """,
            tenant.Value,
            WireNames<TargetEnvironment>.Name(environment),
            endedBefore.UtcDateTime
        );

    private async Task<bool> Write(string fence, IReadOnlyList<object?> parameters, AuditEntry audit) =>
        await _write.RunAsync(audit.Tenant.Value, fence, parameters, [audit]) switch
        {
            AppendOutcome.Committed => true,
            AppendOutcome.Conflict => false,
            _ => throw new StoreUnavailableException(
                "The database did not confirm the hold, so it may not have been saved. Check the current state before you try again."),
        };
}
