using System.Collections.Frozen;
using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Registries;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Accounts;

/// <summary>
/// Stores service accounts, their token hashes and last-use times, the run starts counted against their budgets, and the tenant-wide stop
/// for AI agents.
/// </summary>
internal sealed class AccountStore(DatabaseExecutor database)
    : RegistryStore<ServiceAccount>(database, "account_registries", "accounts", "account"), IAccountStore
{
    private const string FromAccountTokensSql = "FROM account_tokens t WHERE t.tenant_id = i.tenant_id AND t.account = i.name ORDER BY t.hash";

    private const string SaveTokensSql = """
        , dropped AS (
            DELETE FROM account_tokens t USING saved s WHERE t.tenant_id = $1 AND t.account = s.name
                AND NOT s.account->'tokens' @> jsonb_build_array(jsonb_build_object('id', t.token_id))
        ), kept AS (
            INSERT INTO account_tokens (hash, tenant_id, account, token_id)
            SELECT t.hash, $1, t.account, t.token_id FROM unnest($6::text[], $7::text[], $8::text[]) AS t(hash, account, token_id)
            WHERE EXISTS (SELECT FROM won)
            ON CONFLICT (hash) DO NOTHING
        )
        """;

    private const string StopAiAgentsSql = """
        INSERT INTO account_registries AS r (tenant_id, revision, agent_stop) VALUES ($1, 1, $2::jsonb)
        ON CONFLICT (tenant_id) DO UPDATE SET revision = r.revision + 1, agent_stop = excluded.agent_stop
        RETURNING 1
        """;

    private const string ResumeAiAgentsSql = """
        UPDATE account_registries SET revision = revision + 1, agent_stop = NULL WHERE tenant_id = $1 AND agent_stop IS NOT NULL RETURNING 1
        """;

    // Serializes run starts per account, so that concurrent starts cannot both take the last slot in the budget.
    private const string LockAccountSql = "SELECT FROM accounts WHERE tenant_id = $1 AND name = $2 FOR NO KEY UPDATE";

    private const string InsertStartSql = $"""
        WITH recent AS (
            SELECT at, hosts FROM account_starts WHERE tenant_id = $1 AND account = $2 AND at > $3 AND (is_read IS TRUE) = $8
                AND at < $4::timestamptz + {ClockWatch.MaxSmallCorrectionSql}
        ), used AS (
            SELECT NULL::text AS host, count(*) AS starts, min(at) AS first, $6::int AS most FROM recent
            UNION ALL
            SELECT h.host, count(r.at), min(r.at), $7::int FROM unnest($5::text[]) AS h(host) LEFT JOIN recent r ON h.host = ANY (r.hosts) GROUP BY h.host
        ), full_budget AS (
            SELECT host, first FROM used WHERE starts >= most ORDER BY first DESC LIMIT 1
        ), taken AS (
            INSERT INTO account_starts (tenant_id, account, at, hosts, is_read)
            SELECT tenant_id, name, $4, $5, nullif($8, false) FROM accounts WHERE tenant_id = $1 AND name = $2 AND NOT EXISTS (SELECT FROM full_budget)
            RETURNING id
        )
        SELECT (SELECT id FROM taken), (SELECT host FROM full_budget), (SELECT first FROM full_budget)
        """;

    /// <summary>How long a run start counts against an account's budget.</summary>
    internal static readonly TimeSpan BudgetWindow = TimeSpan.FromDays(1);

    /// <inheritdoc/>
    protected override string ExtraColumns { get; } = $"""
        , ARRAY(SELECT t.token_id {FromAccountTokensSql}), ARRAY(SELECT t.hash {FromAccountTokensSql}), ARRAY(SELECT t.last_used_at {FromAccountTokensSql}),
        (SELECT count(*) FROM account_starts s
            WHERE s.tenant_id = i.tenant_id AND s.account = i.name AND s.at > now() - interval '1 day' AND s.is_read IS NULL)::int
        """;

    public Task<FrozenDictionary<TenantId, AgentStop>> GetAiAgentStopsAsync(CancellationToken cancellationToken) => Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT tenant_id, agent_stop::text FROM account_registries WHERE agent_stop IS NOT NULL"),
        async (rows, token) =>
        {
            var stops = new Dictionary<TenantId, AgentStop>();
            while (await rows.ReadAsync(token))
                stops[new(rows.GetString(0))] = JsonSerializer.Deserialize<AgentStop>(rows.GetString(1), WireJson.Options)!;
            return stops.ToFrozenDictionary();
        },
        cancellationToken);

    public Task SetAiAgentStopAsync(AgentStop? suspension, AuditEntry audit) => suspension is null
        ? Writer.TrySaveAsync(audit.Tenant.Value, ResumeAiAgentsSql, [audit.Tenant.Value], [audit])
        : Writer.TrySaveAsync(
            audit.Tenant.Value, StopAiAgentsSql, [audit.Tenant.Value, JsonSerializer.Serialize(suspension, WireJson.Options)], [audit]);

    public override Task<bool> SaveAsync(RegistryChange<ServiceAccount> change)
    {
        var tokens = change.Saved.SelectMany(a => a.Tokens.Select(t => (t.Hash, a.Name, t.Id))).ToList();
        return SaveWithExtraCtesAsync(
            change, SaveTokensSql, tokens.Select(t => t.Hash).ToArray(), tokens.Select(t => t.Name).ToArray(), tokens.Select(t => t.Id).ToArray());
    }

    public Task SaveTokenLastUsedTimesAsync(IReadOnlyDictionary<string, DateTimeOffset> lastUsedByHash, CancellationToken cancellationToken)
        => Database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(
            """
            UPDATE account_tokens t SET last_used_at = greatest(t.last_used_at, u.at)
            FROM unnest($1::text[], $2::timestamptz[]) AS u(hash, at) WHERE t.hash = u.hash
            """,
            lastUsedByHash.Keys.ToArray(), lastUsedByHash.Values.Select(at => at.UtcDateTime).ToArray()));

    public Task<StartReservationResult> ReserveSessionStartAsync(ServiceAccount account, ImmutableArray<string> hosts, DateTimeOffset now) =>
        ReserveAsync(account, hosts, now, isRead: false);

    public Task<StartReservationResult> ReserveReadAsync(ServiceAccount account, DateTimeOffset now) => ReserveAsync(account, [], now, isRead: true);

    private Task<StartReservationResult> ReserveAsync(ServiceAccount account, ImmutableArray<string> hosts, DateTimeOffset now, bool isRead)
        => Database.ExecuteOnceAsync(
            DatabaseExecutor.CreateCommand(LockAccountSql, account.Tenant.Value, account.Name),
            DatabaseExecutor.CreateCommand(
                InsertStartSql, account.Tenant.Value, account.Name, (now - BudgetWindow).UtcDateTime, now.UtcDateTime, hosts.ToArray(),
                isRead ? account.ReadsPerDay : account.StartsPerDay,
                account.StartsPerHostPerDay,
                isRead),
            async (rows, token) =>
            {
                await rows.ReadAsync(token);
                return new StartReservationResult(rows.GetInt64OrNull(0), rows.GetStringOrNull(1), rows.GetTimestampOrNull(2) + BudgetWindow);
            });

    public Task ReleaseSessionStartAsync(TenantId tenant, long reservationId)
        => Database.ExecuteBatchAsync(
            CancellationToken.None,
            DatabaseExecutor.CreateCommand("DELETE FROM account_starts WHERE tenant_id = $1 AND id = $2", tenant.Value, reservationId));

    /// <inheritdoc/>
    protected override ServiceAccount ReadItem(string json, NpgsqlDataReader row)
    {
        var account = base.ReadItem(json, row);
        var (ids, hashes, uses) = (row.GetFieldValue<string[]>(2), row.GetFieldValue<string[]>(3), row.GetFieldValue<DateTime?[]>(4));
        return account with
        {
            StartsInLastDay = row.GetInt32(5),
            Tokens =
            [
                .. account.Tokens.Select(
                    t => Array.IndexOf(ids, t.Id) is >= 0 and var index ? t with { Hash = hashes[index], LastUsedAt = uses[index] } : t),
            ],
        };
    }
}
