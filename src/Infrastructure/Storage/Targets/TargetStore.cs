using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Targets;
using Npgsql;

namespace Cavra.Actors.Storage.Targets;

/// <summary>Stores target locks and the actions recorded against each target.</summary>
internal sealed class TargetStore(DatabaseExecutor database) : ITargetStore
{
    // Locks targets in sorted order to avoid deadlocks. Targets that another session locked concurrently are returned unchanged.
    private const string AcquireLocksSql = """
        WITH wanted AS (SELECT DISTINCT unnest($3::text[]) COLLATE "C" AS target),
        others AS (SELECT l.target, l.session_id FROM target_locks l JOIN wanted USING (target) WHERE l.tenant_id = $1 AND l.session_id <> $2),
        taken AS (
            INSERT INTO target_locks AS l (tenant_id, target, session_id, taken_at)
            SELECT $1, target, $2, $4 FROM wanted WHERE NOT EXISTS (SELECT FROM others) ORDER BY target
            ON CONFLICT (tenant_id, target) DO UPDATE SET session_id = l.session_id
            RETURNING target, session_id
        )
        SELECT target, session_id FROM others UNION ALL SELECT target, session_id FROM taken WHERE session_id <> $2 ORDER BY target
        """;

    private const string SelectHoldersSql = "SELECT target, session_id FROM target_locks WHERE tenant_id = $1 AND target = ANY ($2) ORDER BY target";

    // The lock of a cluster or cloud conflicts with the locks of its scopes (see TargetLockNames).
    private const string SelectOverlappingHoldersSql = """
        SELECT target, session_id FROM target_locks l WHERE tenant_id = $1 AND (target = ANY ($2) OR EXISTS (
            SELECT FROM unnest($2::text[]) AS w (name), (VALUES ('kube:', '/'), ('cloud:', ' (')) AS kind (prefix, separator)
            WHERE starts_with(l.target, prefix) AND starts_with(w.name, prefix)
                AND (starts_with(l.target, w.name || separator) OR starts_with(w.name, l.target || separator))))
        ORDER BY target
        """;

    private const string UndoAcquireSql = "DELETE FROM target_locks WHERE tenant_id = $1 AND session_id = $2 AND taken_at = $3 AND used_seq = 0";

    // A concurrent commit has locked the rows, so this waits for it and then sees its used_seq.
    private const string ReleaseLocksSql = """
        DELETE FROM target_locks WHERE tenant_id = $1 AND session_id = $2 AND target <> ALL ($3)
            AND (used_seq <= $4 OR NOT EXISTS (SELECT FROM execution_sessions s WHERE s.session_id = $2 AND s.live))
        """;

    private const string InsertActionsSql = """
        INSERT INTO target_actions (tenant_id, target, session_id, step_number, attempt, at)
        SELECT $1, target, $3, $4, $5, $6 FROM unnest($2::text[]) AS target ON CONFLICT DO NOTHING
        """;

    private const string SelectActionsSinceSql = """
        SELECT a.target, a.session_id, a.step_number, a.attempt, a.at FROM unnest($2::text[]) AS w (target)
        CROSS JOIN LATERAL (
            SELECT * FROM target_actions t WHERE t.tenant_id = $1 AND t.target = w.target COLLATE "C" AND t.at > $3 ORDER BY t.at DESC LIMIT 1000
        ) a ORDER BY a.at, a.target
        """;

    public async Task<ImmutableArray<TargetLockView>> AcquireLocksAsync(
        TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now)
    {
        if (await FindScopeConflictsAsync(tenant, session, targets) is { IsEmpty: false } overlapping)
            return overlapping;
        var conflicts = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(AcquireLocksSql, tenant.Value, session.Value, targets.ToArray(), now.UtcDateTime),
            DatabaseExecutor.CreateArrayReader(ReadLock)
        );

        // The primary key does not detect a race between the locks of a target and of its scope. At least one of two writers sees it here.
        if (conflicts.IsEmpty)
            conflicts = await FindScopeConflictsAsync(tenant, session, targets);

        // Locking is all or nothing. After losing a race partway, release the new locks and keep only those that the session already held.
        if (!conflicts.IsEmpty)
            await database.QueryAsSystemAsync(
                DatabaseExecutor.CreateCommand(UndoAcquireSql, tenant.Value, session.Value, now.UtcDateTime), (_, _) => Task.FromResult(true));
        return conflicts;
    }

    public Task<ImmutableArray<TargetLockView>> GetLockHoldersAsync(TenantId tenant, ImmutableArray<string> targets)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                targets.Any(TargetLockNames.HasScopes) ? SelectOverlappingHoldersSql : SelectHoldersSql, tenant.Value, targets.ToArray()),
            DatabaseExecutor.CreateArrayReader(ReadLock));

    public Task ReleaseLocksAsync(TenantId tenant, SessionId session, long knownSeq, params ImmutableArray<string> retainedTargets) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(ReleaseLocksSql, tenant.Value, session.Value, retainedTargets.ToArray(), knownSeq),
            (_, _) => Task.FromResult(true));

    public Task RecordAttemptAsync(
        TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset timestamp) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(InsertActionsSql, tenant.Value, targets.ToArray(), session.Value, step, attempt, timestamp.UtcDateTime),
            (_, _) => Task.FromResult(true)
        );

    public Task<ImmutableArray<TargetAction>> GetActionsSinceAsync(
        TenantId tenant,
        ImmutableArray<string> targets,
        DateTimeOffset since,
        CancellationToken cancellationToken
    ) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectActionsSinceSql, tenant.Value, targets.ToArray(), since.UtcDateTime),
            DatabaseExecutor.CreateArrayReader(
                r => new TargetAction(r.GetString(0), new(r.GetInt64(1)), r.GetInt32(2), r.GetInt32(3), new(r.GetDateTime(4)))),
            cancellationToken);

    private async Task<ImmutableArray<TargetLockView>> FindScopeConflictsAsync(TenantId tenant, SessionId session, ImmutableArray<string> targets) =>
        targets.Any(TargetLockNames.HasScopes) ? (await GetLockHoldersAsync(tenant, targets)).RemoveAll(h => h.HeldBySession == session) : [];

    private static TargetLockView ReadLock(NpgsqlDataReader row) => new(row.GetString(0), new(row.GetInt64(1)));
}
