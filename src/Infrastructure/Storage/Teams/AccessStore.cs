using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Teams;

/// <inheritdoc cref="IAccessStore"/>
internal sealed class AccessStore(DatabaseExecutor database, StoredPlanCache plans) : IAccessStore
{
    private const int BackfillBatchSize = 500;

    private const string SelectByRunSql = """
        SELECT s.session_id, s.plan_digest, a.runbooks, a.targets, a.private_to, a.has_private_output
        FROM execution_sessions s LEFT JOIN access_scopes a USING (tenant_id, scope_id)
        WHERE s.tenant_id = $1 AND s.session_id = ANY ($2)
        """;

    private const string SelectByOpenerSql = """
        SELECT DISTINCT s.parent_id, CASE WHEN a.scope_id IS NULL THEN s.plan_digest END, a.runbooks, a.targets, a.private_to, a.has_private_output
        FROM unnest($2::bigint[], $3::text[]) AS i (id, opener)
        JOIN execution_sessions s ON s.tenant_id = $1 AND s.parent_id = i.id AND s.requested_by = i.opener
        LEFT JOIN access_scopes a ON a.tenant_id = $1 AND a.scope_id = s.scope_id
        """;

    // Every transaction below the snapshot's minimum has ended, so the next query can start there.
    private const string SelectSinceSql = """
        SELECT p.position, a.scope_id, a.runbooks, a.targets, a.private_to, a.has_private_output
        FROM (SELECT txid_snapshot_xmin(txid_current_snapshot()) AS position) p
        LEFT JOIN access_scopes a ON a.tenant_id = $1 AND a.transaction_id >= $2
        """;

    // Only the first event names the owner.
    private const string SelectOwnSql = """
        SELECT s.session_id FROM execution_sessions s
        WHERE s.tenant_id = $1 AND s.session_id = ANY ($2) AND (s.requested_by = $3 OR $3 = (
            SELECT e.payload ->> 'requested_by_owner' FROM execution_events e WHERE e.session_id = s.session_id AND e.event_id = 1))
        """;

    private const string SelectMissingSql = """
        SELECT session_id, plan_digest, NULL::text, NULL::text FROM execution_sessions
        WHERE tenant_id = $1 AND scope_id IS NULL AND session_id <= $2 ORDER BY session_id DESC LIMIT $3
        """;

    // Waiting for a run that is being committed could deadlock with the journal. The next batch includes it again.
    private const string UpdateMissingSql = """
        UPDATE execution_sessions s SET scope_id = u.scope_id FROM unnest($1::bigint[], $2::bigint[]) AS u (session_id, scope_id)
        WHERE s.session_id = u.session_id
            AND s.session_id = ANY (ARRAY(SELECT session_id FROM execution_sessions WHERE session_id = ANY ($1) FOR NO KEY UPDATE SKIP LOCKED))
        """;

    public async Task<IReadOnlyDictionary<SessionId, AccessScope>> GetScopesAsync(
        TenantId tenant, IEnumerable<SessionId> runs, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectByRunSql, tenant.Value, runs.Select(run => run.Value).Distinct().ToArray());
        return (await QueryScopesAsync(tenant, command, cancellationToken)).ToDictionary();
    }

    public async Task<ILookup<SessionId, AccessScope>> GetOpenerScopesAsync(
        TenantId tenant, IReadOnlyList<Investigation> investigations, CancellationToken cancellationToken)
    {
        var ids = investigations.Select(investigation => investigation.InvestigationId.Value).ToArray();
        var openers = investigations.Select(investigation => investigation.OpenedBy).ToArray();
        var rows = await QueryScopesAsync(tenant, DatabaseExecutor.CreateCommand(SelectByOpenerSql, tenant.Value, ids, openers), cancellationToken);
        return rows.ToLookup(row => row.Id, row => row.Scope);
    }

    public Task<(IReadOnlyList<StoredScope> Scopes, long Position)> ListScopesAsync(
        TenantId tenant, long position, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(SelectSinceSql, tenant.Value, position), ReadNewScopesAsync, cancellationToken);

    public async Task<IReadOnlyList<SessionId>> ListOwnRunsAsync(
        TenantId tenant, IEnumerable<SessionId> runs, string subject, CancellationToken cancellationToken) =>
        await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectOwnSql, tenant.Value, runs.Select(run => run.Value).ToArray(), subject),
            DatabaseExecutor.CreateListReader(row => new SessionId(row.GetInt64(0))),
            cancellationToken);

    public async Task AddMissingScopesAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var newest = long.MaxValue;
        while (true)
        {
            var select = DatabaseExecutor.CreateCommand(SelectMissingSql, tenant.Value, newest, BackfillBatchSize);
            var rows = await QueryScopesAsync(tenant, select, cancellationToken);
            if (rows.Count == 0) return;
            newest = rows[0].Id.Value;
            var insert = AccessScopeSql.CreateInsertCommand([.. rows.Select(row => (tenant.Value, row.Scope)).Distinct()]);
            await database.ExecuteBatchAsync(cancellationToken, insert);
            var update = DatabaseExecutor.CreateCommand(
                UpdateMissingSql, rows.Select(row => row.Id.Value).ToArray(), rows.Select(row => row.Scope.ComputeId()).ToArray());
            if (await database.ExecuteBatchAsync(cancellationToken, update) == 0)
                throw new StoreUnavailableException("Other transactions have locked the runs that lack an access scope.");
        }
    }

    public Task<IReadOnlyList<AccessTarget>> ListRemovedTargetsAsync(TenantId tenant, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT target::text FROM removed_targets WHERE tenant_id = $1", tenant.Value),
            DatabaseExecutor.CreateListReader(row => JsonSerializer.Deserialize<AccessTarget>(row.GetString(0), WireJson.Options)!),
            cancellationToken);

    private static async Task<(IReadOnlyList<StoredScope> Scopes, long Position)> ReadNewScopesAsync(
        NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        var scopes = new List<StoredScope>();
        var position = 0L;
        while (await rows.ReadAsync(cancellationToken))
        {
            position = rows.GetInt64(0);
            if (rows.GetInt64OrNull(1) is { } id) scopes.Add(new(id, AccessScopeSql.ReadScope(rows, 2)));
        }

        return (scopes, position);
    }

    // Derives the scope from the plan where none is stored.
    private async Task<List<(SessionId Id, AccessScope Scope)>> QueryScopesAsync(
        TenantId tenant, NpgsqlBatchCommand command, CancellationToken cancellationToken)
    {
        var read = DatabaseExecutor.CreateListReader(row =>
            (Id: new SessionId(row.GetInt64(0)), Digest: row.GetStringOrNull(1), Scope: row.IsDBNull(2) ? null : AccessScopeSql.ReadScope(row, 2)));
        var scopes = new List<(SessionId, AccessScope)>();
        foreach (var row in await database.QueryAsSystemAsync(command, read, cancellationToken))
            scopes.Add((row.Id, row.Scope ?? AccessScope.ForPlan(await plans.GetPlanAsync(tenant, row.Digest!))));
        return scopes;
    }
}
