using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Teams;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Reads approval tasks for the approval inbox and for individual sessions.</summary>
internal sealed class ApprovalReader(DatabaseExecutor database) : IApprovalReader
{
    private const string SelectTasksSql = $"""
        SELECT a.task, (SELECT s.approval_id FROM approval_tasks s WHERE s.escalated_from = a.approval_id AND s.tenant_id = a.tenant_id LIMIT 1),
            (SELECT max(c.comment) FROM run_comments c WHERE c.tenant_id = a.tenant_id AND c.session_id = a.session_id
                AND c.comment_id LIKE '{RestoreNames.IdPrefix}%' AND (a.undecided OR a.resolved_at >= c.created_at))
        FROM approval_tasks a WHERE a.tenant_id = $1
        """;

    private static readonly string SelectPageSql = $"""
        {SelectTasksSql} AND ($5::bigint IS NULL OR a.session_id = $5)
        AND {AccessScopeSql.BuildCondition("$6", "(SELECT r.scope_id FROM execution_sessions r WHERE r.session_id = a.session_id)")}
        """;

    // Open tasks are sorted by earliest expiry. All other lists are sorted newest first.
    private static readonly string SelectOpenSql = $"""
        {SelectPageSql} AND a.undecided AND ($2::timestamptz IS NULL OR (a.expires_at, a.approval_id) > ($2, $3::text))
        ORDER BY a.expires_at, a.approval_id LIMIT $4
        """;

    private static readonly string SelectNewestSql = $"""
        {SelectPageSql} AND ($7 OR NOT a.undecided) AND ($8::text IS NULL OR a.approval_id = $8)
        AND ($2::timestamptz IS NULL OR (a.requested_at, a.approval_id) < ($2, $3::text))
        ORDER BY a.requested_at DESC, a.approval_id DESC LIMIT $4
        """;

    private const string SelectBySessionSql = $"{SelectTasksSql} AND a.session_id = $2 ORDER BY a.ordinal";

    private const string SelectBySessionsSql = $"{SelectTasksSql} AND a.session_id = ANY ($2) ORDER BY a.session_id, a.ordinal";

    private readonly ApprovalFindingsReader _findingsReader = new(database);

    public async Task<Page<ApprovalItem>> ListInboxAsync(
        TenantId tenant, ApprovalFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var key = PageCursorCodec.DecodeCursor(cursor, 2);
        var cursorTime = key is null ? (DateTime?)null : ParseCursorTimestamp(key[0]);
        List<object?> parameters =
        [
            tenant.Value, new NpgsqlParameter<DateTime?> { TypedValue = cursorTime }, key?[1], limit + 1,
            new NpgsqlParameter<long?> { TypedValue = filter.Session?.Value }, AccessScopeSql.CreateParameter(filter.VisibleScopes),
        ];
        var isOpen = filter.State == "open";
        if (!isOpen) parameters.AddRange([filter.State == "all", filter.Approval?.Value]);
        var items = await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(isOpen ? SelectOpenSql : SelectNewestSql, parameters), ReadInboxAsync, cancellationToken);
        var nextCursor = items.Count > limit ? CreateNextCursor(items[limit - 1], isOpen) : null;
        var page = await new ObjectionReader(database).AttachAsync(tenant, [.. items.Take(limit)], cancellationToken);
        if (!filter.IncludeFindings) return new(page, nextCursor);
        var withFindings = await _findingsReader.AttachFindingsAsync(tenant, page, cancellationToken);
        if (!filter.IncludesPrivateOutput) withFindings = [.. withFindings.Select(PrivateOutput.Withhold)];
        return new(await new UnnumberedPreviewReader(database).AttachAsync(tenant, withFindings, cancellationToken), nextCursor);
    }

    private static string CreateNextCursor(ApprovalItem last, bool isOpen) =>
        PageCursorCodec.EncodeCursor((isOpen ? last.ExpiresAt!.Value : last.RequestedAt).UtcTicks, last.ApprovalId);

    public async Task<IReadOnlyList<ApprovalItem>> ListBySessionAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken)
        => await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectBySessionSql, tenant.Value, session.Value), ReadItemsAsync, cancellationToken);

    internal async Task<ILookup<SessionId, ApprovalItem>> ListBySessionsAsync(TenantId tenant, long[] sessions, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectBySessionsSql, tenant.Value, sessions);
        return (await database.QueryAsTenantAsync(tenant, command, ReadItemsAsync, cancellationToken)).ToLookup(a => a.SessionId);
    }

    private static DateTime ParseCursorTimestamp(string part)
    {
        var ticks = PageCursorCodec.ParseNumber(part);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new(ticks, DateTimeKind.Utc) : throw new BadCursorException();
    }

    private static Task<List<ApprovalItem>> ReadInboxAsync(NpgsqlDataReader reader, CancellationToken cancellationToken) =>
        ReadRowsAsync(reader, hasRecap: true, cancellationToken);

    private static Task<List<ApprovalItem>> ReadItemsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken) =>
        ReadRowsAsync(reader, hasRecap: false, cancellationToken);

    private static async Task<List<ApprovalItem>> ReadRowsAsync(NpgsqlDataReader reader, bool hasRecap, CancellationToken cancellationToken)
    {
        var items = new List<ApprovalItem>();
        while (await reader.ReadAsync(cancellationToken))
        {
            ApprovalId? successor = reader.GetStringOrNull(1) is { } id ? new ApprovalId(id) : null;
            // Evidence uses the lists without a recap, and must show only what was stored.
            var approval = hasRecap ? ApprovalJsonSerializer.ReadColumn(reader, 0) : ApprovalJsonSerializer.ReadColumnAsStored(reader, 0);
            var recap = hasRecap ? ApprovalRecapBuilder.Build(approval) : null;
            items.Add(new(approval, successor) { RestoreWarning = reader.GetStringOrNull(2), Recap = recap });
        }

        return items;
    }
}
