using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Assurance;

/// <summary>Reads a tenant's release assurance records and states.</summary>
internal sealed class PostgresAssuranceReader(DatabaseExecutor database) : IAssuranceReader
{
    // A failed delivery stops counting as failed after a later delivery about the same subject reaches the same providers. For a health
    // alert, any later delivery to those providers is enough.
    private const string CountRecordsSql = """
        SELECT kind, connector_delivery_source, failed, count(*)::int FROM (
            SELECT r.kind, r.connector_delivery_source, coalesce(r.delivery_success = 'false', false) AND NOT EXISTS (
                SELECT FROM assurance_records s
                WHERE s.tenant_id = r.tenant_id AND s.kind = r.kind AND s.created_at >= r.created_at AND s.record_seq > r.record_seq
                    AND s.connector_delivery_source = r.connector_delivery_source AND s.providers @> r.pending AND NOT s.pending && r.pending
                    AND (s.about = r.about OR r.health_id IS NOT NULL)) AS failed
            FROM assurance_records r WHERE r.tenant_id = $1) counted
        GROUP BY kind, connector_delivery_source, failed
        """;

    // An acknowledged health state stays acknowledged, but each scheduled notification needs its own acknowledgement.
    private const string SelectOutstandingSql = """
        WITH newest AS (
            SELECT DISTINCT ON (about) about, record_id, pending, created_at, health_id FROM assurance_records
            WHERE tenant_id = $1 AND kind = $2 AND pending <> '{}' ORDER BY about, created_at DESC, record_seq DESC)
        SELECT n.about, p.provider, n.record_id FROM newest n CROSS JOIN LATERAL unnest(n.pending) AS p (provider)
        WHERE NOT EXISTS (
            SELECT FROM assurance_records a WHERE a.tenant_id = $1 AND a.kind = $3 AND a.about = n.about AND a.providers @> ARRAY[p.provider]
                AND a.acknowledgement_state IN ('acknowledged', 'resolved') AND (a.created_at >= n.created_at OR n.health_id IS NOT NULL))
        ORDER BY n.created_at DESC, n.about, p.provider LIMIT 10000
        """;

    private const string SelectNewestPlansSql = """
        SELECT DISTINCT ON (about) record FROM assurance_records WHERE tenant_id = $1 AND kind = $2 AND pending <> '{}'
        ORDER BY about, created_at DESC, record_seq DESC LIMIT 10000
        """;

    private const string SelectNewestAcknowledgementsSql = """
        SELECT DISTINCT ON (about, providers) record FROM assurance_records WHERE tenant_id = $1 AND kind = $2
        ORDER BY about, providers, created_at DESC, record_seq DESC LIMIT 10000
        """;

    private const string SelectStatesSql = """
        SELECT state, created_at, name FROM assurance_states
        WHERE tenant_id = $1 AND kind = $2 AND live AND ($3::timestamptz IS NULL OR (created_at, name) < ($3, $4::text COLLATE "C"))
        ORDER BY created_at DESC, name DESC LIMIT $5
        """;

    public Task<EvidencePage> ListEvidenceAsync(TenantId tenant, EvidenceFilter filter, int limit, int offset, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand("", tenant.Value, limit, offset);
        var where = BuildWhereClause(filter, command);
        command.CommandText = $"""
            WITH page AS (SELECT record, created_at, record_seq FROM assurance_records WHERE {where} ORDER BY created_at DESC, record_seq DESC LIMIT $2 OFFSET $3)
            SELECT total.n, page.record FROM (SELECT count(*)::int AS n FROM assurance_records WHERE {where}) total LEFT JOIN page ON true
            ORDER BY page.created_at DESC, page.record_seq DESC
            """;
        return database.QueryAsTenantAsync(tenant, command, async (reader, token) =>
        {
            var rows = ImmutableArray.CreateBuilder<string>();
            var total = 0;
            while (await reader.ReadAsync(token))
            {
                total = reader.GetInt32(0);
                if (reader.GetStringOrNull(1) is { } row) rows.Add(row);
            }

            return new EvidencePage(rows.DrainToImmutable(), total);
        }, cancellationToken);
    }

    public Task<ImmutableArray<EvidenceCount>> CountEvidenceByKindAsync(TenantId tenant, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(CountRecordsSql, tenant.Value),
            DatabaseExecutor.CreateArrayReader(
                reader => new EvidenceCount(reader.GetString(0), reader.GetStringOrNull(1), reader.GetBoolean(2), reader.GetInt32(3))),
            cancellationToken
        );

    public Task<ImmutableArray<OutstandingAcknowledgement>> GetOutstandingAcknowledgementsAsync(
        TenantId tenant,
        string planKind,
        string acknowledgementKind,
        CancellationToken cancellationToken
    ) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectOutstandingSql, tenant.Value, planKind, acknowledgementKind),
            DatabaseExecutor.CreateArrayReader(
                reader => new OutstandingAcknowledgement(reader.GetString(0), reader.GetString(1), reader.GetString(2))),
            cancellationToken
        );

    public Task<ImmutableArray<string>> GetNewestPlansAsync(TenantId tenant, string planKind, CancellationToken cancellationToken)
        => database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectNewestPlansSql, tenant.Value, planKind),
            DatabaseExecutor.CreateArrayReader(r => r.GetString(0)), cancellationToken);

    public Task<ImmutableArray<string>> GetNewestAcknowledgementsAsync(
        TenantId tenant, string acknowledgementKind, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectNewestAcknowledgementsSql, tenant.Value, acknowledgementKind),
            DatabaseExecutor.CreateArrayReader(r => r.GetString(0)),
            cancellationToken
        );

    public Task<string?> FindStateAsync(TenantId tenant, string kind, string name, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                "SELECT state FROM assurance_states WHERE tenant_id = $1 AND kind = $2 AND name = $3", tenant.Value, kind, name),
            async (reader, token) => await reader.ReadAsync(token) ? reader.GetString(0) : null,
            cancellationToken
        );

    public async Task<Page<string>> ListActiveStatesAsync(
        TenantId tenant, string kind, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var key = PageCursorCodec.DecodeCursor(cursor, 2);
        var before = key is null ? (DateTime?)null : ParseCursorTimestamp(key[0]);
        var command = DatabaseExecutor.CreateCommand(
            SelectStatesSql, tenant.Value, kind, new NpgsqlParameter<DateTime?> { TypedValue = before }, key?[1], limit + 1);
        var rows = await database.QueryAsTenantAsync(
            tenant, command, DatabaseExecutor.CreateListReader(r => (State: r.GetString(0), Created: r.GetDateTime(1), Name: r.GetString(2))),
            cancellationToken);
        return PageCursorCodec.CreatePage(rows, limit, r => r.State, r => PageCursorCodec.EncodeCursor(r.Created.Ticks, r.Name));
    }

    // Emits only the requested conditions, so that the query planner can use the matching index. Column names come from an allowlist, and
    // all values are parameters.
    private static string BuildWhereClause(EvidenceFilter filter, NpgsqlBatchCommand command)
    {
        var conditions = new List<string> { "tenant_id = $1" };
        void AddCondition(string condition, object value)
        {
            command.Parameters.Add(new() { Value = value });
            conditions.Add(
                string.Format(CultureInfo.InvariantCulture, condition, "$" + command.Parameters.Count.ToString(CultureInfo.InvariantCulture))
            );
        }

        if (filter.Kinds is { } kinds) AddCondition("kind = ANY ({0})", kinds.ToArray());
        if (filter.Ids is { } ids) AddCondition("record_id = ANY ({0})", ids.ToArray());
        if (filter.Provider is { } provider) AddCondition("providers @> {0}", new[] { provider });
        if (filter.Suppressed is { } suppressed) AddCondition("suppressed = {0}", suppressed);
        if (filter.HealthOnly) conditions.Add("health_id IS NOT NULL");
        foreach (var (column, text) in filter.Fields)
        {
            if (!EvidenceFilter.Columns.Contains(column)) throw new ArgumentException($"rows cannot be looked up by {column}", nameof(filter));
            AddCondition(column + " = {0}", text);
        }

        return string.Join(" AND ", conditions);
    }

    private static DateTime ParseCursorTimestamp(string part)
    {
        var ticks = PageCursorCodec.ParseNumber(part);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new(ticks, DateTimeKind.Utc) : throw new BadCursorException();
    }
}
