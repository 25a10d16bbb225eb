using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <inheritdoc cref="IGrantStore"/>
internal sealed class GrantStore(DatabaseExecutor database) : IGrantStore
{
    private const string RevokeSql =
        "UPDATE grants SET revoked = true, item = $3::json WHERE tenant_id = $1 AND grant_id = $2 AND NOT revoked RETURNING 1";

    private static readonly string SelectSql = $"""
        SELECT g.grant_seq, g.item::text FROM grants g
        WHERE g.tenant_id = $1 AND g.grant_seq < $2 AND ($3::text IS NULL OR g.grant_id = $3) AND ($4::text IS NULL OR g.holder = $4)
            AND g.expires_at > coalesce($5::timestamptz, '-infinity') AND ($5 IS NULL OR NOT g.revoked)
            AND {AccessScopeSql.BuildCondition("$6", "(SELECT r.scope_id FROM execution_sessions r WHERE r.session_id = g.session_id)")}
        ORDER BY g.grant_seq DESC LIMIT $7
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<Page<Grant>> ListAsync(TenantId tenant, GrantFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var before = PageCursorCodec.DecodeCursor(cursor, 1) is { } key ? PageCursorCodec.ParseNumber(key[0]) : long.MaxValue;
        var openAt = new NpgsqlParameter<DateTime?> { TypedValue = filter.OpenAt?.UtcDateTime };
        var command = DatabaseExecutor.CreateCommand(
            SelectSql, tenant.Value, before, filter.GrantId, filter.Holder, openAt, AccessScopeSql.CreateParameter(filter.VisibleScopes), limit + 1);
        var read = DatabaseExecutor.CreateListReader(row =>
            (Position: row.GetInt64(0), Grant: JsonSerializer.Deserialize<Grant>(row.GetString(1), WireJson.Options)!));
        var rows = await database.QueryAsTenantAsync(tenant, command, read, cancellationToken);
        var next = rows.Count > limit ? PageCursorCodec.EncodeCursor(rows[limit - 1].Position) : null;
        return new([.. rows.Take(limit).Select(row => row.Grant)], next);
    }

    public Task SaveRevocationAsync(TenantId tenant, Grant revoked, AuditEntry audit) =>
        _write.TrySaveAsync(tenant.Value, RevokeSql, [tenant.Value, revoked.GrantId, JsonSerializer.Serialize(revoked, WireJson.Options)], [audit]);
}
